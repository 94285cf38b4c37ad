-module(stoat_progress).
%% The lock, the position in the steps, and the differences that the operator has accepted.
-export([admit/0, show/1, lock/1, unlock/1, mark/1, set_asked/1, verify/1, complete/1]).
-export([let_overflow/1, clean_up/1, report/1]).
-import(stoat_command, [option/1, stop/2, note/2]).
-import(stoat_record, [fetch/1, store/1]).

%% Comes before every command. The old cluster has the lock and the position.
admit() ->
    case option(mode) of
        <<"old">> ->
            fetch(lock) =:= option(owner)
                orelse stop("this script no longer has the lock; run it again", []),
            set_position(option(position));
        <<"new">> -> begin_run();
        _ -> ok
    end.

set_position(Position) ->
    Position =:= fetch(position)
        orelse store(#{position => Position, number => fetch(number) + 1}).

is_own() -> fetch(procedure) =:= option(procedure).

is_at_rest() -> lists:all(fun(Key) -> fetch(Key) =:= #{} end, [holding, transfers, watched]).

begin_run() ->
    is_own() orelse adopt(),
    fetch(run) =:= option(owner) orelse
        store(#{run => option(owner), printed => [],
                accepted => fetch(accepted)
                    ++ [Finding || option(accept) =:= <<"1">>, Finding <- fetch(printed)]}).

adopt() ->
    is_at_rest() orelse refuse_other(),
    Token = stoat_command:text("~.36b", [binary:decode_unsigned(crypto:strong_rand_bytes(12))]),
    stoat_record:reset(#{procedure => option(procedure), token => Token}).

refuse_other() ->
    stop("this cluster has the progress of another procedure (~ts); resume or undo that with the "
         "migrate.sh that has the line procedure=~ts", [fetch(position), fetch(procedure)]).

%% Returns the holder of the lock, the position and the pending action, as lines.
show(_) ->
    is_own() orelse is_at_rest() orelse refuse_other(),
    Own = [[fetch(Key) || is_own()] || Key <- [position, asked]],
    Holder = [fetch(lock) || fetch(lock) =/= none],
    {text, iolist_to_binary(lists:join("\n", [Holder | Own]))}.

%% Takes the lock if it is free or if Dead has it.
lock([Action, Dead]) ->
    Take = fun() ->
        stoat_record:reload(),
        lists:member(fetch(lock), [none, Dead]) andalso begin
            Action =:= <<"undo_steps">> andalso not is_own() andalso fetch(position) =/= <<>>
                andalso refuse_other(),
            begin_run(),
            store(#{lock => option(owner)}),
            stoat_keeper:sync()
        end
    end,
    global:trans({stoat_progress, self()}, Take, stoat_broker:running()),
    show([]).

unlock(_) ->
    stoat_transfers:note_running([]),
    store(#{lock => none, run => none}).

%% admit/0 has stored the position.
mark(_) -> ok.

set_asked([Action]) -> store(#{asked => Action}).

let_overflow([Vhost, Name | Rest]) ->
    stoat_broker:lookup({Vhost, Name}),
    stoat_record:add(overflowing, [{{Vhost, Name}, true}]),
    let_overflow(Rest);
let_overflow([]) -> stoat_keeper:sync().

%% Comes after every step. Differences do not block the way back.
verify([Direction]) ->
    stoat_broker:require_healthy(),
    stoat_keeper:sync(),
    stoat_watch:check(),
    Findings = stoat_definitions:queue_differences(),
    case Direction of
        <<"step">> -> report(Findings), stoat_account:stop_at_new_differences();
        <<"undo">> -> [note("differs: ~ts", [Text]) || {_, Text} <- Findings]
    end.

complete([Direction, Position]) ->
    verify([Direction]),
    set_position(Position).

%% Stops at findings, each {Key, Text}, unless the operator has seen and accepted them.
report(Findings) ->
    Accepted = maps:from_list(fetch(accepted)),
    case [Finding || {Key, _} = Finding <- Findings, not maps:is_key(Key, Accepted)] of
        [] -> ok;
        [{_, First} | More] = Open ->
            [note("found: ~ts", [Text]) || More =/= [], {_, Text} <- Open],
            [stop("~ts. The script would overwrite this change, so revert it, or go back with "
                  "--back and export again", [Text])
             || {Key, Text} <- Open, stoat_definitions:is_overwritten(Key)],
            store(#{printed => Open}),
            Count = [io_lib:format(" (and ~b more, listed above)", [length(More)]) || More =/= []],
            throw({findings, stoat_command:text(
                "~ts~s. Correct that and run the script again, or go back with --back. To go on "
                "regardless, run it with --accept", [First, Count])})
    end.

clean_up(_) ->
    is_at_rest() orelse stop("messages are still being moved; finish or undo the steps first", []),
    stoat_record:delete().
