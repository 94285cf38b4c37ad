-module(stoat_definitions).
%% Compares the cluster with what the script expects: the export, with the script's own changes.
%% Both are maps of facts. A key is {Kind, Vhost, Name}, and a value is as in a definitions file.
-export([expect_export/1, expect_import/2, expect_queues/1, expect_parameters/1]).
-export([differences/0, queue_differences/0, holding_policy/0, parameters_in/1, plain/1]).
-export([expect_bindings/0, is_overwritten/1, captured_by/1, foreign/1, conversions/1]).
-import(stoat_command, [text/2, label/1]).
-import(stoat_record, [fetch/1]).

holding_policy() -> #{<<"delivery-limit">> => 1000000000}.

%% The keys of a policy that decide what becomes of a message. A conversion may change the others.
lasting_keys() ->
    [<<"dead-letter-exchange">>, <<"dead-letter-routing-key">>, <<"message-ttl">>, <<"expires">>,
     <<"max-length">>, <<"max-length-bytes">>].

essentials(Policy) ->
    Keys = [<<"overflow">>, <<"delivery-limit">>, <<"dead-letter-strategy">> | lasting_keys()],
    maps:filter(fun(Key, Value) -> {Key, Value} =/= {<<"overflow">>, <<"drop-head">>} end,
                maps:with(Keys, Policy)).

%% A term or an AMQP table in the form that it has in JSON.
plain([{_, _, _} | _] = Table) -> plain([{Key, field(Type, Value)} || {Key, Type, Value} <- Table]);
plain([{_, _} | _] = Pairs) -> plain(maps:from_list(Pairs));
plain(#{} = Map) when map_size(Map) > 0 -> maps:map(fun(_, Value) -> plain(Value) end, Map);
plain(#{}) -> [];
plain(List) when is_list(List) -> lists:map(fun plain/1, List);
plain(Value) -> Value.

field(array, Values) -> [field(Type, Value) || {Type, Value} <- Values];
field(void, _) -> null;
field(_, Value) -> Value.

object(Value) ->
    maps:filter(fun(_, Member) -> Member =/= null andalso Member =/= <<"undefined">> end,
                rabbit_data_coercion:to_map(plain(Value))).

entries(Section, File) ->
    [{Vhost, Name, Entry}
     || #{<<"vhost">> := Vhost, <<"name">> := Name} = Entry <- maps:get(Section, File, [])].

%% The policies and other parameters of a file, each as {{Component, Vhost, Name}, Value}.
parameters_in(File) ->
    [{{<<"policy">>, Vhost, Name}, maps:without([<<"vhost">>, <<"name">>], Entry)}
     || {Vhost, Name, Entry} <- entries(<<"policies">>, File)]
    ++ [{{Component, Vhost, Name}, Value}
        || {Vhost, Name, #{<<"component">> := Component, <<"value">> := Value}}
               <- entries(<<"parameters">>, File)].

queue_facts(Entries) ->
    [{{<<"queue">>, Vhost, Name}, declaration(Arguments, maps:get(<<"durable">>, Entry, true))}
     || #{<<"vhost">> := Vhost, <<"name">> := Name, <<"arguments">> := Arguments} = Entry
            <- Entries].

declaration(Arguments, true) -> object(Arguments);
declaration(Arguments, false) -> (object(Arguments))#{<<"durable">> => false}.

%% Of a shovel, the script relies on the ends. The rest is saved from the cluster, and may be
%% secret.
parameter_fact({{<<"shovel">>, _, _} = Key, Value}) ->
    Ends = [<<Side/binary, Part/binary>> || Side <- [<<"src-">>, <<"dest-">>],
                                            Part <- [<<"queue">>, <<"exchange">>]],
    {Key, maps:with(Ends, object(Value))};
parameter_fact({{<<"federation", _/binary>>, _, _} = Key, _}) -> {Key, #{}};
parameter_fact({Key, Value}) ->
    {Definition, Rest} = maps:take(<<"definition">>, object(Value)),
    Defaults = #{<<"apply-to">> => <<"all">>, <<"priority">> => 0},
    {Key, maps:merge(maps:merge(Defaults, Rest), object(Definition))}.

file_facts(File) ->
    maps:from_list(
        queue_facts(maps:get(<<"queues">>, File))
        ++ lists:map(fun parameter_fact/1, parameters_in(File))).

live_queue(Found) ->
    {Vhost, Name} = stoat_broker:name(Found),
    Arguments = declaration(amqqueue:get_arguments(Found), amqqueue:is_durable(Found)),
    [{{<<"queue">>, Vhost, Name}, Arguments#{<<"x-queue-type">> => stoat_broker:type(Found)}},
     {{effective, Vhost, Name}, essentials(stoat_broker:policy(Found))}].

live() ->
    Components = [<<"policy">>, <<"operator_policy">>, <<"shovel">>, <<"federation-upstream">>,
                  <<"federation-upstream-set">>],
    maps:from_list(
        [Fact || Found <- stoat_broker:queues(), stoat_broker:is_lasting(Found),
                 not maps:is_key(stoat_broker:name(Found), fetch(holding)),
                 Fact <- live_queue(Found)]
        ++ [parameter_fact({{Component, Vhost, Name}, Value})
            || Component <- Components,
               Parameter <- rabbit_runtime_parameters:list_component(Component),
               #{vhost := Vhost, name := Name, value := Value} <- [maps:from_list(Parameter)],
               Vhost =/= stoat_command:option(ignored),
               not maps:is_key({Vhost, Name}, fetch(shields))]).

%% Begins a migration. The export leaves out values that may be secret, and lists their keys.
expect_export(File) ->
    maps:get(<<"version">>, File) =< 2
        orelse stoat_command:stop("expected.json does not belong to this script", []),
    stoat_record:store(#{ignored_queues => maps:get(<<"ignored_queues">>, File, []),
                         expected => file_facts(File)}),
    Live = live(),
    stoat_record:store(#{
        expected => Live, route => maps:get(<<"route">>, File),
        hidden => maps:get(<<"hidden_keys">>, File),
        dead_letter_targets => maps:from_list(
            [{{Vhost, Name}, [{Vhost, Target} || Target <- Targets]}
             || {Vhost, Name, #{<<"limited_targets">> := [_ | _] = Targets}}
                    <- entries(<<"queues">>, File)]),
        shovels => maps:from_list(
            [{{Vhost, Name}, Shovels} || {Vhost, Name, #{<<"shovels">> := [_ | _] = Shovels}}
                                             <- entries(<<"queues">>, File)]),
        converted => conversions(File)}),
    compare(file_facts(File), maps:filter(fun({Kind, _, _}, _) -> is_binary(Kind) end, Live)).

%% The queues that become quorum queues, each with its policy as one.
conversions(File) ->
    maps:from_list([{{Vhost, Name}, Policy}
                    || {Vhost, Name, #{<<"policy">> := Policy}} <- entries(<<"converted">>, File)]).

%% For the new cluster. Old is the record of the old one. What else the new cluster has is not ours.
expect_import(File, #{expected := Old} = Record) ->
    Entries = [Entry || {Vhost, Name, Entry} <- entries(<<"queues">>, File),
                        maps:is_key({<<"queue">>, Vhost, Name}, Old)],
    Policies = maps:with(
        [{effective, Vhost, Name} || {{_, Vhost, Name}, _} <- queue_facts(Entries)], Old),
    stoat_record:store(Record#{expected := Policies}),
    expect_queues(Entries).

%% The script has created these queues.
expect_queues(Entries) ->
    Facts = queue_facts(Entries),
    Expected = fetch(expected),
    stoat_record:add(expected, Facts ++ lists:append(
        [begin
             Original = maps:get({original, Vhost, Name}, Expected,
                                 maps:get({effective, Vhost, Name}, Expected, #{})),
             [{{original, Vhost, Name}, Original},
              {{effective, Vhost, Name}, policy_as(Type, {Vhost, Name}, Original)}]
         end || {{_, Vhost, Name}, #{<<"x-queue-type">> := Type}} <- Facts])).

%% The export has null where it cannot predict the policy of a converted queue.
policy_as(Type, Queue, Original) ->
    case {Type, maps:get(Queue, fetch(converted), none)} of
        {<<"quorum">>, #{} = Policy} -> essentials(Policy);
        {<<"quorum">>, null} ->
            Live = essentials(stoat_broker:policy(stoat_broker:lookup(Queue))),
            maps:merge(maps:without(lasting_keys(), Live), maps:with(lasting_keys(), Original));
        _ -> Original
    end.

%% The script has set these parameters, or removed those with the value not_found.
expect_parameters(Parameters) ->
    stoat_record:remove(expected, [Key || {Key, not_found} <- Parameters]),
    stoat_record:add(expected, [parameter_fact(Parameter)
                                || {_, Value} = Parameter <- Parameters, Value =/= not_found]).

%% Clients may bind and unbind between batches. Within one, no binding may disappear.
expect_bindings() ->
    stoat_record:add(expected, [{{bindings, Vhost, Name}, routes({Vhost, Name})}
                                || {Vhost, Name} <- known_queues()]).

routes(Queue) ->
    lists:usort([{Exchange, Key, plain(Arguments)}
                 || Place <- [queue | [incoming || maps:is_key(Queue, fetch(diverted))]],
                    {binding, {resource, _, _, Exchange}, Key, _, Arguments}
                        <- stoat_broker:bindings(stoat_holding:at(Place, Queue))]).

known_queues() -> [{Vhost, Name} || {<<"queue">>, Vhost, Name} <- maps:keys(fetch(expected))].

%% Everything that was added, changed or removed. The queue of a federation link comes and goes with
%% that link.
differences() ->
    IsDefined = fun
        ({<<"queue">>, _, <<"federation: ", _/binary>>}, _) -> false;
        ({Kind, _, _}, _) -> is_binary(Kind)
    end,
    compare(maps:filter(IsDefined, fetch(expected)), maps:filter(IsDefined, live())).

%% The type, arguments, effective policy and bindings of the queues. While clients are paused, only
%% their queues count, so that nothing else can prolong the pause.
queue_differences() ->
    Queues = case maps:keys(fetch(watched)) of
        [] -> known_queues();
        Watched -> Watched
    end,
    lists:flatmap(fun queue_differences/1, lists:sort(Queues))
        ++ lists:flatmap(fun holding_differences/1, maps:keys(fetch(holding))).

queue_differences({_, <<"federation: ", _/binary>>}) -> [];
queue_differences({Vhost, Name} = Queue) ->
    Expected = fetch(expected),
    case stoat_broker:exists(Queue) of
        false -> compare(maps:with([{<<"queue">>, Vhost, Name}], Expected), #{});
        true ->
            Live = maps:from_list(live_queue(stoat_broker:lookup(Queue))),
            compare(maps:with(maps:keys(Live), Expected), Live)
            ++ [{{binding, Queue, Route},
                 text("~ts has lost its binding from ~ts with the key '~ts'",
                      [label(Queue), Exchange, Key])}
                || {Exchange, Key, _} = Route
                       <- maps:get({bindings, Vhost, Name}, Expected, []) -- routes(Queue)]
    end.

holding_differences(Queue) ->
    Problem = case stoat_broker:exists(Queue) of
        false -> ["is missing"];
        true -> ["has a policy that may drop messages"
                 || stoat_broker:policy(stoat_broker:lookup(Queue)) =/= holding_policy()]
    end,
    [{{Text, Queue}, text("the holding queue ~ts ~s", [label(Queue), Text])} || Text <- Problem].

%% The quorum queues that the export lacks, and to which these policies would add a setting.
captured_by(Parameters) ->
    [{{captured, Queue, Policy},
      text("the new policy ~ts would also apply to ~ts, and may drop its messages",
           [Policy, label(Queue)])}
     || Found <- stoat_broker:queues(), stoat_broker:type(Found) =:= <<"quorum">>,
        {Vhost, Name} = Queue <- [stoat_broker:name(Found)],
        not maps:is_key({<<"queue">>, Vhost, Name}, fetch(expected)),
        {{<<"policy">>, Its, Policy}, #{<<"pattern">> := Pattern} = Value} <- Parameters,
        Its =:= Vhost, re:run(Name, Pattern) =/= nomatch,
        lists:member(maps:get(<<"apply-to">>, Value), [<<"queues">>, <<"quorum_queues">>]),
        essentials(maps:get(<<"definition">>, Value)) =/= #{}].

%% The queues and policies that the file's virtual hosts have already, and that its import
%% would not replace.
foreign(File) ->
    Vhosts = [Name || #{<<"name">> := Name} <- maps:get(<<"vhosts">>, File)],
    Facts = file_facts(File),
    [Key || {{Kind, Vhost, Name} = Key, Value} <- lists:sort(maps:to_list(live())),
            lists:member(Kind, [<<"queue">>, <<"policy">>, <<"operator_policy">>]),
            lists:member(Vhost, Vhosts),
            not maps:is_key(Key, Facts) orelse Kind =:= <<"queue">> andalso
                (maps:get(Key, Facts) /= Value orelse stoat_broker:total({Vhost, Name}) > 0)].

%% Whether a finding is about a queue or a mirroring policy that the script has yet to replace.
is_overwritten({{Kind, Vhost, Name}, [_]}) when Kind =:= effective; Kind =:= <<"queue">> ->
    maps:is_key({Vhost, Name}, fetch(converted))
        andalso stoat_broker:type(stoat_broker:lookup({Vhost, Name})) =:= <<"classic">>;
is_overwritten({{_, _, _} = Key, [_]}) ->
    maps:with([<<"ha-mode">>, <<"queue-master-locator">>], maps:get(Key, fetch(expected), #{}))
        =/= #{};
is_overwritten(_) -> false.

compare(Expected, Live) ->
    Visible = fun(Key, Facts) ->
        [maps:without(fetch(hidden), Value) || {ok, Value} <- [maps:find(Key, Facts)]]
    end,
    [{{Key, Found}, describe(Key, Wanted, Found)}
     || Key <- lists:usort(maps:keys(Expected) ++ maps:keys(Live)),
        Wanted <- [Visible(Key, Expected)], Found <- [Visible(Key, Live)], Wanted /= Found].

describe({effective, Vhost, Name}, Wanted, Found) ->
    Queue = stoat_broker:lookup({Vhost, Name}),
    Sources = [[" (from ", Policy, ")"]
               || Policy <- [rabbit_policy:name(Queue), rabbit_policy:name_op(Queue)],
                  is_binary(Policy)],
    text("the effective policy of ~ts~ts ~ts",
         [label({Vhost, Name}), Sources, change(Wanted, Found)]);
describe({Kind, Vhost, Name}, Wanted, Found) ->
    text("the ~s ~ts ~ts",
         [string:replace(Kind, "_", " "), label({Vhost, Name}), change(Wanted, Found)]).

change([], _) -> "is not in the export, so the script does not migrate it";
change(_, []) -> "is missing";
change([Wanted], [Found]) ->
    lists:join(", and ", [
        text("has ~ts ~ts instead of ~ts", [Key, show(Key, Found), show(Key, Wanted)])
        || Key <- lists:usort(maps:keys(Wanted) ++ maps:keys(Found)),
           maps:find(Key, Wanted) /= maps:find(Key, Found)]).

show(Key, Fact) ->
    IsKnown = re:run(Key, "^(x-)?(dead-letter|overflow|queue-|ha-|pattern|apply-to|src-|dest-)"),
    case maps:find(Key, Fact) of
        error -> "unset";
        {ok, Value} when is_number(Value); is_boolean(Value); IsKnown =/= nomatch ->
            rabbit_json:encode(Value);
        {ok, _} -> "(a value that is not shown)"
    end.
