-module(stoat_connections).
%% The connections of the movers, which share one per virtual host and side. The side `local` is
%% this cluster, and `remote` is the old cluster as the new one reaches it through OLD_URI.
-export([open_channel/2, connect/3, parse/2, close_unused/1, is_own/1, uri_path/1]).
-import(stoat_command, [stop/2]).

name() -> {<<"connection_name">>, longstr, <<"migrate.sh">>}.

is_own(ClientProperties) -> lists:member(name(), ClientProperties).

open_channel(Side, Vhost) -> open_channel(Side, Vhost, 1).

open_channel(Side, Vhost, Number) ->
    case amqp_connection:open_channel(shared({connection, Side, Vhost, Number})) of
        {ok, Channel} -> Channel;
        {error, out_of_channel_numbers} -> open_channel(Side, Vhost, Number + 1)
    end.

%% While a process connects, the table names that process.
shared({connection, Side, Vhost, _} = Key) ->
    case ets:insert_new(stoat_keeper, {Key, opening, self()}) of
        true ->
            try connect(Side, Vhost, stoat_keeper:uris()) of
                Connection -> ets:insert(stoat_keeper, {Key, open, Connection}), Connection
            after ets:delete_object(stoat_keeper, {Key, opening, self()})
            end;
        false ->
            case [{Row, is_process_alive(Pid)}
                  || {_, _, Pid} = Row <- ets:lookup(stoat_keeper, Key)] of
                [{{_, open, Connection}, true}] -> Connection;
                [{Row, false}] -> ets:delete_object(stoat_keeper, Row), shared(Key);
                _ -> timer:sleep(20), shared(Key)
            end
    end.

close_unused(UsedVhosts) ->
    [begin
         ets:delete(stoat_keeper, Key),
         spawn(fun() -> catch amqp_connection:close(Connection, 5000) end)
     end || {{connection, _, Vhost, _} = Key, open, Connection}
                <- ets:match_object(stoat_keeper, {'_', open, '_'}),
            not lists:member(Vhost, UsedVhosts)].

connect(local, Vhost, _) -> connect_any([parse_one(<<"amqp://">>, Vhost)], Vhost, "locally");
connect(remote, Vhost, Uris) -> connect_any(parse(Uris, Vhost), Vhost, "through OLD_URI").

connect_any([Parameters | Others], Vhost, How) ->
    case catch amqp_connection:start(Parameters, element(3, name())) of
        {ok, Connection} -> Connection;
        _ when Others =/= [] -> connect_any(Others, Vhost, How);
        Error -> stop("cannot connect to ~ts ~s: ~s", [Vhost, How, cause(Error)])
    end.

%% Only atoms are printed, because the rest may contain the password.
cause({error, not_allowed}) -> "access is denied, or a connection limit is reached";
cause({error, {auth_failure, _}}) -> "the user or the password is wrong";
cause({error, Reason}) when is_atom(Reason) -> Reason;
cause({error, Reason}) when is_tuple(Reason) -> cause({error, element(1, Reason)});
cause(_) -> "the connection failed".

parse(<<>>, _) -> stop("set OLD_URI, through which the new cluster reaches the old one", []);
parse(Uris, Vhost) ->
    Form = "^amqps?://([^/@?#]*@)?[^/@?#]+/?(\\?[^@]*)?$",
    [case re:run(Uri, Form) of
         nomatch -> refuse_uri();
         _ -> parse_one(Uri, Vhost)
     end || Part <- string:lexemes(Uris, ","), Uri <- [string:trim(Part)]].

parse_one(Uri, Vhost) ->
    {ok, _} = application:ensure_all_started(amqp_client),
    [Address | Query] = string:split(Uri, "?"),
    Whole = [re:replace(Address, "(?<=[^/])/$", ""), uri_path(Vhost),
             [["?", Part] || Part <- Query]],
    case catch amqp_uri:parse(binary_to_list(iolist_to_binary(Whole))) of
        {ok, Parameters} -> Parameters;
        _ -> refuse_uri()
    end.

uri_path(Vhost) -> ["/" | [io_lib:format("%~2.16.0B", [Byte]) || <<Byte>> <= Vhost]].

refuse_uri() ->
    stop("OLD_URI must have the form amqp://USER:PASSWORD@HOST:PORT, without a virtual host; "
         "percent-encode characters such as /, @ and the comma in the password", []).
