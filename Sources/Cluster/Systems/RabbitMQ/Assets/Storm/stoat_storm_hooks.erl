-module(stoat_storm_hooks).
%% Puts the storm between Ra and its surroundings. It rebuilds three modules from their debug
%% information and loads them into this node; no file changes.
-export([load/0, server_state/1]).

%% By module: the functions that stoat_storm_replica wraps, and the calls that go to another module.
%% A wrapper gets the original function as its first argument.
-define(HOOKS,
        [{ra_server_proc,
          [{callback_mode, 0}, {handle_event, 4}, {do_init, 1}, {handle_effect, 5}, {terminate, 3}],
          #{{erlang, send, 3} => stoat_storm_links, {erlang, monitor, 2} => stoat_storm_links,
            {erlang, demonitor, 1} => stoat_storm_links, {erlang, nodes, 0} => stoat_storm_links,
            {gen_statem, cast, 2} => stoat_storm_links}},
         {ra_monitors, [],
          #{{erlang, monitor, 2} => stoat_storm_links, {erlang, demonitor, 1} => stoat_storm_links,
            {erlang, nodes, 0} => stoat_storm_links}},
         {ra_log_wal, [],
          #{{gen_batch_server, cast, 2} => stoat_storm_disk,
            {gen_batch_server, cast_batch, 2} => stoat_storm_disk}}]).

%% The messages that the storm reads by position.
-define(RECORDS,
        [{append_entries_rpc, [term, leader_id, leader_commit, prev_log_index, prev_log_term, entries]},
         {append_entries_reply, [term, success, next_index, last_index, last_term]},
         {request_vote_rpc, [term, candidate_id, last_log_index, last_log_term]},
         {request_vote_result, [term, vote_granted]},
         {pre_vote_rpc, [version, machine_version, term, token, candidate_id, last_log_index, last_log_term]},
         {pre_vote_result, [term, token, vote_granted]},
         {install_snapshot_rpc, [term, leader_id, meta, chunk_state, data]},
         {install_snapshot_result, [term, last_index, last_term]},
         {heartbeat_rpc, [query_index, term, leader_id]}]).

%% Loads all modules or none. Each mismatch is something that this release of Ra lacks.
-spec load() -> ok | {mismatch, [iodata(), ...]}.
load() ->
    Sources = [{Module, forms(Module), Wrapped, Redirected} || {Module, Wrapped, Redirected} <- ?HOOKS],
    case lists:flatmap(fun mismatches/1, Sources) of
        [] ->
            {_, Forms, _, _} = lists:keyfind(ra_server_proc, 1, Sources),
            Before = lists:takewhile(fun(Field) -> Field =/= server_state end, fields(state, Forms)),
            persistent_term:put(?MODULE, length(Before) + 2),
            Built = lists:map(fun build/1, Sources),
            [true = code:soft_purge(Module) || {Module, _, _} <- Built],
            ok = code:atomic_load(Built);
        Mismatches -> {mismatch, Mismatches}
    end.

%% The state of Raft within the state of a replica's process.
-spec server_state(tuple()) -> map().
server_state(Data) -> element(persistent_term:get(?MODULE), Data).

forms(Module) ->
    case beam_lib:chunks(code:which(Module), [abstract_code]) of
        {ok, {_, [{abstract_code, {_, Forms}}]}} -> lists:keydelete(eof, 1, Forms);
        _ -> []
    end.

mismatches({Module, [], _, _}) -> [io_lib:format("debug information in ~w", [Module])];
mismatches({Module, Forms, Wrapped, Redirected}) ->
    Defined = [{Name, Arity} || {function, _, Name, Arity, _} <- Forms],
    [io_lib:format("the function ~w:~w/~w", [Module, Name, Arity]) || {Name, Arity} <- Wrapped -- Defined] ++
        [io_lib:format("a call of ~w:~w/~w in ~w", [M, F, A, Module])
         || {M, F, A} = Call <- maps:keys(Redirected), redirect(Forms, maps:with([Call], Redirected)) =:= Forms] ++
        [io_lib:format("the known fields of ~w", [Record])
         || Module =:= ra_server_proc, {Record, Fields} <- ?RECORDS, fields(Record, Forms) =/= Fields] ++
        ["the field server_state"
         || Module =:= ra_server_proc, not lists:member(server_state, fields(state, Forms))].

fields(Record, Forms) ->
    [field_name(Field) || {attribute, _, record, {Name, Fields}} <- Forms, Name =:= Record, Field <- Fields].

field_name({typed_record_field, Field, _}) -> field_name(Field);
field_name(Field) -> erl_parse:normalise(element(3, Field)).

%% Optimising would take several seconds on each node.
build({Module, Forms, Wrapped, Redirected}) ->
    Hooked = lists:flatmap(fun(Form) -> wrap(Form, Wrapped) end, redirect(Forms, Redirected)),
    {ok, Module, Code} = compile:forms(Hooked, [no_copt, no_ssa_opt, no_postopt, no_type_opt]),
    {Module, code:which(Module), Code}.

wrap({function, Line, Name, Arity, Clauses} = Form, Wrapped) ->
    Original = list_to_atom(lists:concat([Name, "_unhooked"])),
    Variables = [{var, Line, list_to_atom(lists:concat(["A", N]))} || N <- lists:seq(1, Arity)],
    Call = call(Line, stoat_storm_replica, Name, [{'fun', Line, {function, Original, Arity}} | Variables]),
    case lists:member({Name, Arity}, Wrapped) of
        true -> [{function, Line, Name, Arity, [{clause, Line, Variables, [], [Call]}]},
                 {function, Line, Original, Arity, Clauses}];
        false -> [Form]
    end;
wrap(Form, _) -> [Form].

redirect({call, Line, {atom, _, nodes}, []}, #{{erlang, nodes, 0} := Target}) -> call(Line, Target, nodes, []);
redirect({call, Line, {remote, _, {atom, _, Module}, {atom, _, Name}}, Arguments}, Targets)
  when is_map_key({Module, Name, length(Arguments)}, Targets) ->
    call(Line, map_get({Module, Name, length(Arguments)}, Targets), Name, redirect(Arguments, Targets));
redirect(Tuple, Targets) when is_tuple(Tuple) -> list_to_tuple(redirect(tuple_to_list(Tuple), Targets));
redirect([Head | Tail], Targets) -> [redirect(Head, Targets) | redirect(Tail, Targets)];
redirect(Leaf, _) -> Leaf.

call(Line, Module, Name, Arguments) ->
    {call, Line, {remote, Line, {atom, Line, Module}, {atom, Line, Name}}, Arguments}.
