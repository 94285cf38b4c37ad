-module(stoat_message).
%% A message on its way between two queues. In a holding queue, one header carries all that must not
%% take effect there: the expiration, the user ID and the routing. Its name contains a random token,
%% so a client cannot forge it.
-export([from_delivery/2, wrap/2, unwrap/3, redeliveries/1, has_expiration/1]).

-record('basic.deliver', {consumer_tag, delivery_tag, redelivered, exchange, routing_key}).
-record('P_basic', {content_type, content_encoding, headers, delivery_mode, priority,
                    correlation_id, reply_to, expiration, message_id, timestamp, type, user_id,
                    app_id, cluster_id}).

from_delivery(#'basic.deliver'{} = Delivery, {amqp_msg, Properties, Body}) ->
    Count = case header(<<"x-delivery-count">>, Properties) of
        Number when is_integer(Number), Delivery#'basic.deliver'.redelivered -> Number;
        _ -> 0
    end,
    #{tag => Delivery#'basic.deliver'.delivery_tag, exchange => Delivery#'basic.deliver'.exchange,
      key => Delivery#'basic.deliver'.routing_key, properties => Properties, body => Body,
      redeliveries => Count}.

redeliveries(#{redeliveries := Count}) -> Count.

has_expiration(#{properties := Properties}) -> Properties#'P_basic'.expiration =/= undefined.

headers(#'P_basic'{headers = undefined}) -> [];
headers(#'P_basic'{headers = Headers}) -> Headers.

header(Name, Properties) -> field(Name, headers(Properties)).

field(Name, Table) ->
    case lists:keyfind(Name, 1, Table) of
        {_, _, Value} -> Value;
        false -> undefined
    end.

wrap(#{exchange := Exchange, key := Key, properties := Properties} = Message, Token) ->
    %% All headers must fit into one frame.
    Options = [compressed || erlang:external_size(Properties) > 4096],
    Original = term_to_binary({Exchange, Key, Properties}, Options),
    Headers = [{<<"x-migration-", Token/binary>>, longstr, Original}],
    Message#{properties := #'P_basic'{headers = Headers, delivery_mode = 2}}.

%% For a message from a holding queue. Incoming is the name of the one that has the bindings.
unwrap(#{properties := Properties} = Message, Token, Incoming) ->
    case header(<<"x-migration-", Token/binary>>, Properties) of
        undefined -> undo_expiry(Message, Incoming);
        Value ->
            {Exchange, Key, Original} = binary_to_term(Value, [safe]),
            Message#{exchange := Exchange, key := Key, properties := Original}
    end.

%% A message that expires in Incoming is dead-lettered to the other holding queue. It gets back its
%% routing and its expiration, so that only its own queue decides what becomes of it.
undo_expiry(#{properties := Properties} = Message, Incoming) ->
    Deaths = [Death || {<<"x-death">>, array, All} <- headers(Properties), Death <- All],
    case [Death || {table, Death} <- Deaths, field(<<"queue">>, Death) =:= Incoming] of
        [] -> Message;
        [Death | _] ->
            [{_, Key} | Copies] = field(<<"routing-keys">>, Death),
            Added = [<<"x-death">>, <<"CC">> |
                     [<<Prefix/binary, Part/binary>>
                      || Prefix <- [<<"x-first-death-">>, <<"x-last-death-">>],
                         header(<<Prefix/binary, "queue">>, Properties) =:= Incoming,
                         Part <- [<<"queue">>, <<"reason">>, <<"exchange">>]]],
            Kept = [Header || {Name, _, _} = Header <- headers(Properties),
                              not lists:member(Name, Added)],
            Restored = [{<<"x-death">>, array, Deaths -- [{table, Death}]},
                        {<<"CC">>, array, Copies}],
            Message#{exchange := field(<<"exchange">>, Death), key := Key,
                     properties := Properties#'P_basic'{
                         headers = Kept ++ [Header || {_, _, [_ | _]} = Header <- Restored],
                         expiration = field(<<"original-expiration">>, Death)}}
    end.
