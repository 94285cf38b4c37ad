-module(stoat_parameters).
%% Changes policies, shovels and federation upstreams. What they were before is saved in the record
%% under the name of a set. A parameter is {{Component, Vhost, Name}, Value | not_found}.
-export([set_policies/1, allow_redeclaration/1, save/1, clear/1, restore/1, saved/1, install/1]).
-export([remove/1]).
-import(stoat_command, [stop/2]).

keys([Component, Vhost, Name | Rest]) -> [{Component, Vhost, Name} | keys(Rest)];
keys([]) -> [].

value({Component, Vhost, Name}) -> rabbit_runtime_parameters:value(Vhost, Component, Name).

%% Sets the policies of a file and removes the named ones. If that changes what applies to a queue,
%% it is undone at once.
set_policies([Set, Json | Removed]) ->
    stoat_broker:require_healthy(),
    Changes = stoat_definitions:parameters_in(rabbit_json:decode(Json))
        ++ [{Key, not_found} || Key <- keys(Removed)],
    stoat_progress:report(stoat_definitions:captured_by(Changes)),
    remember(Set, [Key || {Key, _} <- Changes]),
    change(Changes),
    try stoat_progress:report(stoat_definitions:queue_differences())
    catch throw:{Kind, Reason} when Kind =/= wait ->
        restore([Set]),
        throw({Kind, <<"the policies were put back, because with the new ones ", Reason/binary>>})
    end.

%% Lets clients declare a quorum queue as they declared the classic one. On 3.x, that needs a
%% virtual host with a default queue type.
allow_redeclaration([Json]) ->
    stoat_broker:require_healthy(),
    stoat_broker:on_all(application, set_env,
                        [rabbit, quorum_relaxed_checks_on_redeclaration, true]),
    stoat_broker:import(#{vhosts => [
        #{name => Name, metadata => Metadata#{default_queue_type => Type}}
        || #{<<"name">> := Name, <<"metadata">> := #{<<"default_queue_type">> := Type}}
               <- maps:get(<<"vhosts">>, rabbit_json:decode(Json)),
           rabbit_vhost:exists(Name), Metadata <- [vhost:get_metadata(rabbit_vhost:lookup(Name))],
           lists:member(maps:get(default_queue_type, Metadata, undefined),
                        [undefined, <<"undefined">>])]}).

save([Set | Words]) -> remember(Set, keys(Words)).

clear([Set | Words]) ->
    save([Set | Words]),
    remove(Words).

remove(Words) -> change([{Key, not_found} || Key <- keys(Words)]).

restore([Set]) ->
    change(load(Set)),
    stoat_record:remove(saved, [Set]).

saved([Set]) -> {term, load(Set)}.

%% Sets what the old cluster saved. Ends has groups of a shovel's virtual host and name, the key of
%% a URI that means the old cluster, and the virtual host that it names.
install([Saved | Ends]) ->
    change([{Key, localize(Key, Value, Ends)} || {Key, Value} <- stoat_command:decode(Saved),
                                                 Value =/= not_found]).

localize({<<"shovel">>, Vhost, Name} = Shovel, Value, [Vhost, Name, Key, Target | Ends]) ->
    Fields = rabbit_data_coercion:to_map(Value),
    Local = iolist_to_binary(["amqp://", stoat_connections:uri_path(Target)]),
    case re:run(maps:get(Key, Fields), "://([^/]*@)?[^/@?][^/@]*($|[/?])") of
        nomatch -> localize(Shovel, Fields, Ends);
        _ -> localize(Shovel, Fields#{Key := Local}, Ends)
    end;
localize(Key, Value, [_, _, _, _ | Ends]) -> localize(Key, Value, Ends);
localize(_, Value, []) -> Value.

%% The highest policy is set first and the lowest is removed first, so that none applies to a queue
%% only for a moment.
change(Parameters) ->
    stoat_broker:require_healthy(),
    Added = lists:sort([{-priority(Value), Key, Value}
                        || {Key, Value} <- Parameters, Value =/= not_found]),
    Removed = lists:sort([{priority(value(Key)), Key} || {Key, not_found} <- Parameters]),
    [set(Key, Value) || {_, Key, Value} <- Added],
    [rabbit_runtime_parameters:clear_any(Vhost, Component, Name, stoat_broker:actor())
     || {_, {Component, Vhost, Name}} <- Removed],
    [stop("could not change the ~s ~ts in ~ts", [Component, Name, Vhost])
     || {{Component, Vhost, Name} = Key, Value} <- Parameters,
        (Value =:= not_found) =/= (value(Key) =:= not_found)],
    stoat_definitions:expect_parameters(Parameters).

priority(Value) ->
    case stoat_definitions:plain(Value) of
        #{<<"priority">> := Priority} -> Priority;
        _ -> 0
    end.

set(Key, #{<<"definition">> := #{} = Definition} = Value) ->
    set(Key, Value#{<<"definition">> := maps:to_list(Definition)});
set(Key, #{} = Value) -> set(Key, maps:to_list(Value));
set({Component, Vhost, Name}, Value) ->
    case rabbit_runtime_parameters:set_any(Vhost, Component, Name, Value, none) of
        ok -> ok;
        Error -> stop("RabbitMQ refused the ~s ~ts in ~ts: ~ts",
                      [Component, Name, Vhost, stoat_command:explain(Error)])
    end.

%% Shovels contain passwords, and more users may read a global parameter than a shovel.
cipher_key() -> crypto:hash(sha256, ["migrate.sh", atom_to_list(erlang:get_cookie())]).

remember(Set, Keys) ->
    maps:is_key(Set, stoat_record:fetch(saved)) orelse begin
        Plain = term_to_binary([{Key, value(Key)} || Key <- Keys]),
        Nonce = crypto:strong_rand_bytes(12),
        Sealed = crypto:crypto_one_time_aead(aes_256_gcm, cipher_key(), Nonce, Plain, Set, true),
        stoat_record:add(saved, [{Set, {Nonce, Sealed}}])
    end.

load(Set) ->
    case stoat_record:fetch(saved) of
        #{Set := {Nonce, {Sealed, Tag}}} ->
            Key = cipher_key(),
            case crypto:crypto_one_time_aead(aes_256_gcm, Key, Nonce, Sealed, Set, Tag, false) of
                error -> stop("cannot read the saved ~ts: the Erlang cookie has changed", [Set]);
                Plain -> binary_to_term(Plain)
            end;
        _ -> []
    end.
