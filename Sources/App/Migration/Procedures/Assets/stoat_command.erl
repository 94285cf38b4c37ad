-module(stoat_command).
%% Runs one command of the script. A command is a function of a list of binaries. It is called again
%% for as long as it waits, and again after an interruption, so it must be safe to repeat.
-export([run/1, option/1, wait/2, stop/2, note/2, text/2, explain/1, label/1, decode/1]).
-export([batches/1, queues/1, once/2, seconds_since/1]).

run(Request) ->
    Lines = lists:droplast(binary:split(base64:decode(Request), <<"\n">>, [global])),
    Names = [procedure, owner, mode, position, patience, uris, ignored, accept],
    {Options, [Module, Function | Arguments]} = lists:split(length(Names), Lines),
    Command = fun() -> apply(atom(<<"stoat_", Module/binary>>), atom(Function), [Arguments]) end,
    {_, Monitor} = spawn_monitor(fun() ->
        put(options, maps:from_list(lists:zip(Names, Options))),
        exit(exclusively(fun() -> {attempt(Command), get(notes)} end))
    end),
    receive
        {'DOWN', Monitor, _, _, {Answer, Notes}} when is_binary(Answer) ->
            Printed = iolist_to_binary([[Note, "\n"] || Note <- lists:reverse(Notes)]),
            io:format("~nnotes: ~s~nanswer: ~s~n", [base64:encode(Printed), Answer]);
        {'DOWN', Monitor, _, _, Reason} ->
            io:format("~nanswer: ~s~n", [answer(stop, explain(Reason))])
    end.

atom(Name) -> binary_to_atom(Name, utf8).

%% The command of a killed script may still run.
exclusively(Work) ->
    put(notes, []),
    case option(mode) =:= <<"read">> orelse (catch register(stoat_command, self())) of
        true -> Work();
        _ -> timer:sleep(50), exclusively(Work)
    end.

attempt(Command) ->
    seconds_since(start),
    try
        rabbit:is_running() orelse wait("~s is not running", [node()]),
        once(admitted, fun stoat_progress:admit/0),
        Command()
    of
        {term, Term} -> answer(ok, base64:encode(term_to_binary(Term, [compressed])));
        {text, Text} -> answer(ok, Text);
        _ -> answer(ok, <<>>)
    catch
        throw:{wait, Reason} ->
            case seconds_since(start) < min(10, binary_to_integer(option(patience))) of
                true -> timer:sleep(100), attempt(Command);
                false -> answer(wait, Reason)
            end;
        throw:{Kind, Reason} when Kind =:= stop; Kind =:= findings -> answer(Kind, Reason);
        _:Error:Stack ->
            Places = [{Module, Function} || {Module, Function, _, _} <- lists:sublist(Stack, 3)],
            answer(stop, text("~ts in ~0p", [explain(Error), Places]))
    end.

answer(Kind, Text) -> text("~s ~s", [Kind, base64:encode(Text)]).

option(Name) -> maps:get(Name, get(options)).

wait(Format, Values) -> throw({wait, text(Format, Values)}).

stop(Format, Values) -> throw({stop, text(Format, Values)}).

%% Prints a line, once, however often the command is repeated.
note(Format, Values) ->
    Note = text(Format, Values),
    once({note, Note}, fun() -> put(notes, [Note | get(notes)]), ok end).

text(Format, Values) -> unicode:characters_to_binary(io_lib:format(Format, Values)).

%% An error of RabbitMQ as text. It may quote a URI with a password.
explain(Error) ->
    Printed = io_lib:format("~0p", [Error], [{chars_limit, 400}]),
    re:replace(Printed, "://.*", "://...", [unicode, {return, binary}]).

label({Vhost, Name}) -> text("~ts in ~ts", [Name, Vhost]).

%% Splits arguments at the empty ones.
batches([]) -> [];
batches([<<>> | Rest]) -> batches(Rest);
batches(Words) ->
    {Batch, Rest} = lists:splitwith(fun(Word) -> Word =/= <<>> end, Words),
    [Batch | batches(Rest)].

%% Each batch is a virtual host followed by names.
queues(Words) -> [{Vhost, Name} || [Vhost | Names] <- batches(Words), Name <- Names].

%% What a command on the other cluster returned as {term, Term}.
decode(Value) -> binary_to_term(base64:decode(Value)).

%% Keeps the result of Work while the command is repeated.
once(Key, Work) ->
    case get({once, Key}) of
        undefined -> Result = Work(), put({once, Key}, {Result}), Result;
        {Result} -> Result
    end.

%% The time since the first call with this key.
seconds_since(Key) ->
    Now = erlang:monotonic_time(millisecond),
    (Now - once({time, Key}, fun() -> Now end)) / 1000.
