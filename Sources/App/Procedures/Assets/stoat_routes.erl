-module(stoat_routes).
%% Copies exchanges and bindings from one cluster to the other.
-export([list/1, copy/1, removed/1]).
-import(stoat_command, [text/2, label/1, decode/1]).
-import(stoat_record, [fetch/1]).

exchanges(Vhost) ->
    Items = [name, type, durable, auto_delete, internal, arguments],
    [maps:from_list(Info) || rabbit_vhost:exists(Vhost),
                             Info <- rabbit_exchange:info_all(Vhost, Items)].

%% The exchanges, and the bindings to them and to the queues that move. An export lacks internal
%% exchanges, and clients add bindings at any time.
list(Vhosts) ->
    Exchanges = [Exchange || Vhost <- Vhosts,
                             #{name := {_, _, _, Name}} = Exchange <- exchanges(Vhost),
                             re:run(Name, "^($|amq\\.rabbitmq\\.|federation: )") =:= nomatch],
    ToExchanges = [Binding || #{name := Name} <- Exchanges,
                              Binding <- rabbit_binding:list_for_destination(Name)],
    ToQueues = [{binding, Source, Key, stoat_broker:resource({Vhost, Name}), Arguments}
                || {<<"queue">>, Vhost, Name} <- maps:keys(fetch(expected)),
                   Place <- [queue, incoming],
                   {binding, Source, Key, _, Arguments}
                       <- stoat_broker:bindings(stoat_holding:at(Place, {Vhost, Name}))],
    {term, {Exchanges, ToExchanges ++ ToQueues}}.

copy([Routes]) ->
    stoat_broker:require_healthy(),
    {Exchanges, Bindings} = decode(Routes),
    stoat_progress:report(lists:flatmap(fun copy_exchange/1, Exchanges)),
    stoat_progress:report(lists:flatmap(fun copy_binding/1, Bindings)),
    stoat_definitions:expect_bindings().

copy_exchange(#{name := Name, type := Type, durable := Durable, auto_delete := AutoDelete,
                internal := Internal, arguments := Arguments}) ->
    element(1, rabbit_exchange:lookup(Name)) =:= ok orelse
        (catch rabbit_exchange:declare(Name, Type, Durable, AutoDelete, Internal, Arguments,
                                       stoat_broker:actor())),
    Found = [{Its, stoat_definitions:plain(Table)}
             || {ok, Exchange} <- [rabbit_exchange:lookup(Name)],
                [{_, Its}, {_, Table}] <- [rabbit_exchange:info(Exchange, [type, arguments])]],
    [{{exchange, Name}, text("the ~ts differs between the clusters", [rabbit_misc:rs(Name)])}
     || Found /= [{Type, stoat_definitions:plain(Arguments)}]].

%% An import may have given the arguments other AMQP types, so they are compared by value.
copy_binding({binding, Source, Key, {resource, Vhost, Kind, Name} = Original, Arguments}) ->
    Target = case Kind =:= queue andalso maps:is_key({Vhost, Name}, fetch(diverted)) of
        true -> stoat_broker:resource(stoat_holding:at(incoming, {Vhost, Name}));
        false -> Original
    end,
    Binding = {binding, Source, Key, Target, Arguments},
    [{Binding, text("cannot copy the binding from the ~ts to ~ts", [rabbit_misc:rs(Source), Name])}
     || not has_binding(Binding), (catch rabbit_binding:add(Binding, stoat_broker:actor())) =/= ok].

has_binding({binding, Source, Key, Target, Arguments}) ->
    Present = stoat_command:once({bindings, Target}, fun() ->
        sets:from_list([{From, Its, stoat_definitions:plain(Table)}
                        || {binding, From, Its, _, Table}
                               <- rabbit_binding:list_for_destination(Target)])
    end),
    sets:is_element({Source, Key, stoat_definitions:plain(Arguments)}, Present).

%% The bindings that the import would bring back.
removed(File) ->
    [{Entry, text("the binding from ~ts to ~ts is missing", [Source, label({Vhost, Name})])}
     || #{<<"vhost">> := Vhost, <<"source">> := Source, <<"destination">> := Name,
          <<"destination_type">> := Kind, <<"routing_key">> := Key,
          <<"arguments">> := Arguments} = Entry <- maps:get(<<"bindings">>, File, []),
        not has_binding({binding, rabbit_misc:r(Vhost, exchange, Source), Key,
                         rabbit_misc:r(Vhost, binary_to_atom(Kind, utf8), Name), Arguments})].
