-module(huge_crash).
%% Prints the log entries of a server that crashes with a huge state and mailbox, under stoat_log.
%%
%%     erl -noshell -run huge_crash main -s init stop
-export([main/0, init/1, handle_cast/2, log/2]).

main() ->
    ok = stoat_log:start(),
    ok = logger:set_primary_config(level, error),
    ok = logger:remove_handler(default),
    ok = logger:add_handler(printer, ?MODULE, #{}),
    Messages = [{message, Number, binary:copy(<<Number>>, 1000)} || Number <- lists:seq(1, 1000)],
    {ok, Server} = gen_server:start(?MODULE, Messages, []),
    Monitor = monitor(process, Server),
    gen_server:cast(Server, crash),
    receive {'DOWN', Monitor, _, _, _} -> ok end,
    %% RabbitMQ's gen_server2 logs in this way.
    error_logger:format("state ~tp~nreason ~tp~n", [Messages, last_argument]).

init(Messages) ->
    put(process_name, {queue, <<"its-queue">>}),
    {ok, Messages}.

handle_cast(crash, Messages) ->
    [self() ! Message || Message <- Messages],
    [] = [Number || {message, Number, _} <- Messages, Number =:= 7].

%% Like RabbitMQ's formatter, it sets no limit.
log(Event, _) -> io:put_chars(logger_formatter:format(Event, #{single_line => false, legacy_header => true})).
