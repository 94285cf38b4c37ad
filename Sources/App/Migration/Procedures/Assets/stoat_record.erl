-module(stoat_record).
%% What the script knows about its migration. This is a map in the global parameter
%% migration.progress.NUMBER. The number grows with each step and the highest one counts, so that
%% importing an earlier export of the definitions cannot set the progress back.
-export([read/0, reload/0, fetch/1, store/1, add/2, remove/2, reset/1, delete/0]).

%% A queue is {Vhost, Name}.
defaults() ->
    #{procedure => none, route => none, members => [], token => <<>>, number => 0,
      %% The script that has the lock. A new cluster has no lock, and knows only which script runs.
      lock => none, run => none,
      position => <<>>, asked => <<>>,
      %% See stoat_definitions.
      expected => #{}, converted => #{}, hidden => [], ignored_queues => [],
      printed => [], accepted => [],
      %% The script's own queues, each with the fewest messages that it must hold, and policies.
      holding => #{}, shields => #{},
      %% The work of stoat_keeper, by queue.
      transfers => #{}, diverted => #{}, watched => #{}, overflowing => #{},
      %% The queues that had consumers before the pause.
      consumed => #{},
      %% Whether another cluster takes messages from this one.
      is_carried => false,
      %% The queues whose transfer to the new cluster has ended.
      retired => #{},
      saved => #{}, nodes => #{}, replica => none,
      %% See stoat_hazards.
      dead_letter_targets => #{}, delay_queues => #{}, shovels => #{},
      %% See stoat_watch.
      counters => #{}, filled => #{}, dropped => #{},
      %% See stoat_account.
      proofs => #{}, unexplained => [], reported => 0}.

stored() ->
    lists:sort(
      [{binary_to_integer(Number), Name, proplists:get_value(value, Parameter)}
       || Parameter <- rabbit_runtime_parameters:list_global(),
          Name <- [rabbit_data_coercion:to_binary(proplists:get_value(name, Parameter))],
          {match, [Number]} <- [re:run(Name, "^migration\\.progress\\.([0-9]+)$",
                                       [{capture, all_but_first, binary}])]]).

read() ->
    case get(record) of
        undefined -> reload();
        Record -> Record
    end.

reload() ->
    Record = case lists:reverse(stored()) of
        [] -> defaults();
        [{Number, _, Value} | _] -> (parse(Value))#{number := Number}
    end,
    put(record, Record),
    Record.

%% A record that came with the definitions of another cluster does not count.
parse(<<"1:", Value/binary>>) ->
    #{members := Members} = Record = maps:merge(defaults(), stoat_command:decode(Value)),
    case Members -- stoat_broker:members() of
        Members -> defaults();
        _ -> Record
    end;
parse(_) ->
    stoat_command:stop("a later version of migrate.sh wrote the progress of this cluster", []).

fetch(Key) -> maps:get(Key, read()).

%% With --check, changes last only until the command ends.
store(Changes) ->
    Record = maps:merge(read(), Changes),
    Record =:= read() orelse stoat_command:option(mode) =:= <<"read">> orelse write(Record),
    put(record, Record),
    ok.

write(#{number := Number} = Record) ->
    Name = stoat_command:text("migration.progress.~b", [Number]),
    Bytes = term_to_binary(Record#{members := stoat_broker:members()}, [{compressed, 1}]),
    Value = <<"1:", (base64:encode(Bytes))/binary>>,
    ok = rabbit_runtime_parameters:set_global(Name, Value, stoat_broker:actor()),
    [clear(Earlier) || {Lower, Earlier, _} <- stored(), Lower < Number],
    %% A node that is killed would lose the end of Mnesia's log.
    catch mnesia:sync_log().

%% Adds pairs to one of the record's maps.
add(Key, Pairs) -> store(#{Key => maps:merge(fetch(Key), maps:from_list(Pairs))}).

remove(Key, Names) -> store(#{Key => maps:without(Names, fetch(Key))}).

reset(Values) -> store(maps:merge(defaults(), Values#{number => fetch(number) + 1})).

delete() -> [clear(Name) || {_, Name, _} <- stored()].

clear(Name) -> rabbit_runtime_parameters:clear_global(Name, stoat_broker:actor()).
