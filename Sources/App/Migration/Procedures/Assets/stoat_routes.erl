-module(stoat_routes).
%% Copies exchanges and bindings from one cluster to the other.
-export([list/1, copy/1, copy_late/1, importable/1, removed/1]).
-export([subscriptions/1, require_present/1]).
-import(stoat_command, [text/2, label/1, decode/1]).
-import(stoat_record, [fetch/1]).

is_of_broker(Name) -> re:run(Name, "^($|amq\\.rabbitmq\\.|federation: )") =/= nomatch.

exchanges(Vhost) ->
    Items = [name, type, durable, auto_delete, internal, arguments],
    [maps:from_list(Info) || rabbit_vhost:exists(Vhost),
                             Info <- rabbit_exchange:info_all(Vhost, Items)].

%% The exchanges, and the bindings to them and to the queues that move. An export lacks internal
%% exchanges, and clients add bindings at any time.
list(Vhosts) ->
    Exchanges = [Exchange || Vhost <- Vhosts,
                             #{name := {_, _, _, Name}} = Exchange <- exchanges(Vhost),
                             not is_of_broker(Name)],
    ToExchanges = [Binding || #{name := Name} <- Exchanges,
                              Binding <- rabbit_binding:list_for_destination(Name)],
    ToQueues = [{binding, Source, Key, stoat_broker:resource({Vhost, Name}), Arguments}
                || {<<"queue">>, Vhost, Name} <- maps:keys(fetch(expected)),
                   not is_of_broker(Name), Place <- [queue, incoming],
                   {binding, Source, Key, _, Arguments}
                       <- stoat_broker:bindings(stoat_holding:at(Place, {Vhost, Name}))],
    {term, {Exchanges, ToExchanges ++ ToQueues}}.

copy([Routes]) ->
    stoat_broker:require_healthy(),
    {Exchanges, Bindings} = decode(Routes),
    stoat_progress:report(lists:flatmap(fun copy_exchange/1, Exchanges)),
    stoat_progress:report(lists:flatmap(fun copy_binding/1, Bindings)),
    stoat_definitions:expect_bindings().

%% For when the publishers have already arrived.
copy_late([Routes]) ->
    {_, Bindings} = decode(Routes),
    Missing = [Binding || Binding <- Bindings, not has_binding(diverted(Binding))],
    copy([Routes]),
    [stoat_account:unexplained(
         "~ts was bound to ~ts with the key '~ts' while the publishers moved, "
         "and may have missed messages", [label({Vhost, Name}), Source, Key])
     || {binding, {_, _, _, Source}, Key, {_, Vhost, _, Name}, _} <- Missing].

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

%% The binding as this cluster has it while its queue is diverted.
diverted({binding, Source, Key, {resource, Vhost, Kind, Name}, Arguments} = Binding) ->
    Holding = stoat_broker:resource(stoat_holding:at(incoming, {Vhost, Name})),
    case Kind =:= queue andalso maps:is_key({Vhost, Name}, fetch(diverted)) of
        true -> {binding, Source, Key, Holding, Arguments};
        false -> Binding
    end.

copy_binding({binding, Source, _, {_, _, _, Name}, _} = Original) ->
    Binding = diverted(Original),
    [{Binding, text("cannot copy the binding from the ~ts to ~ts", [rabbit_misc:rs(Source), Name])}
     || not has_binding(Binding), (catch rabbit_binding:add(Binding, stoat_broker:actor())) =/= ok].

has_binding({binding, Source, Key, Target, Arguments}) ->
    Present = stoat_command:once({bindings, Target}, fun() ->
        sets:from_list([{From, Its, stoat_definitions:plain(Table)}
                        || {binding, From, Its, _, Table}
                               <- rabbit_binding:list_for_destination(Target)])
    end),
    sets:is_element({Source, Key, stoat_definitions:plain(Arguments)}, Present).

%% The bindings that lead to an exchange or to any lasting queue.
subscriptions(Vhosts) ->
    {term, [Binding || Vhost <- Vhosts,
                       {binding, {_, _, _, Source}, _, {_, _, Kind, Name} = Target, _} = Binding
                           <- rabbit_binding:list(Vhost),
                       not is_of_broker(Source), not is_of_broker(Name),
                       Kind =:= exchange orelse is_lasting(rabbit_amqqueue:lookup(Target))]}.

is_lasting({ok, Found}) -> stoat_broker:is_lasting(Found);
is_lasting(_) -> false.

%% On the old cluster. A binding that a consumer added in the new one got nothing while the
%% publishers were still here.
require_present([Subscriptions]) ->
    stoat_progress:report(
        [{{new, Binding},
          text("only the new cluster binds ~ts to ~ts with the key '~ts', so it has missed what "
               "was published to the old one", [label({Vhost, Name}), Exchange, Key])}
         || {binding, {_, _, _, Exchange} = Source, Key, {_, Vhost, _, Name}, _} = Binding
                <- decode(Subscriptions),
            {ok, _} <- [rabbit_exchange:lookup(Source)], not has_binding(diverted(Binding))]).

%% JSON loses the AMQP types of arguments, so bindings that have any are copied instead.
importable(File) ->
    [Entry || #{<<"arguments">> := Arguments} = Entry <- maps:get(<<"bindings">>, File, []),
              Arguments =:= #{}].

%% The bindings that the import would bring back.
removed(File) ->
    [{Entry, text("the binding from ~ts to ~ts is missing", [Source, label({Vhost, Name})])}
     || #{<<"vhost">> := Vhost, <<"source">> := Source, <<"destination">> := Name,
          <<"destination_type">> := Kind, <<"routing_key">> := Key,
          <<"arguments">> := Arguments} = Entry <- importable(File),
        not has_binding({binding, rabbit_misc:r(Vhost, exchange, Source), Key,
                         rabbit_misc:r(Vhost, binary_to_atom(Kind, utf8), Name), Arguments})].
