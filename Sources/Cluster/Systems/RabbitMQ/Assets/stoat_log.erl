-module(stoat_log).
%% Shortens very large log entries. A process that crashes logs its whole state, with every message
%% that it holds. Formatting that can take a minute and a gigabyte, which stalls all other queues of
%% the node. RabbitMQ's formatter has no limit for it.
-export([start/0, shorten/2]).

%% An entry whose terms have more bytes than this is cut to about as many characters.
-define(LIMIT, 100000).

-spec start() -> ok | {error, term()}.
start() -> logger:add_primary_filter(?MODULE, {fun ?MODULE:shorten/2, ?LIMIT}).

%% Erlang divides the limit among the parts of an entry, so a crash keeps its reason and its stack.
-spec shorten(logger:log_event(), pos_integer()) -> logger:filter_return().
shorten(#{msg := Message, meta := Meta} = Event, Limit) ->
    try erlang:external_size(Message) > Limit andalso format(Message, Meta, Limit) of
        false -> ignore;
        Text -> Event#{msg := {string, Text}}
    catch _:_ -> ignore
    end.

format({report, Report}, #{report_cb := Format}, Limit) when is_function(Format, 2) ->
    Format(Report, #{chars_limit => Limit, depth => unlimited, single_line => false});
format({report, Report}, #{report_cb := Format} = Meta, Limit) when is_function(Format, 1) ->
    format(Format(Report), Meta, Limit);
format({Format, Arguments}, _, Limit) when Format =/= report, Format =/= string ->
    io_lib:format(Format, Arguments, [{chars_limit, Limit}]);
format(_, _, _) -> false.
