-module(stoat_hazards).
%% Finds the queues that would lose messages through the pause or the conversion itself, however
%% well their transfer goes.
-export([check/1, check_queues/1, bystanders/1, delay_queues/1, is_consumed/1]).
-export([retry_queues/1, of_restart/1]).
-import(stoat_command, [text/2, label/1]).
-import(stoat_record, [fetch/1]).

check(Arguments) -> check_queues(stoat_holding:existing(Arguments)).

%% Operators pause services, which may also use queues outside the batch.
bystanders(Arguments) ->
    Inside = case stoat_command:batches(Arguments) of
        [Only] -> stoat_command:queues(Only);
        _ -> []
    end,
    [stoat_command:note(Format, [label(Queue)])
     || Found <- stoat_broker:queues(), stoat_broker:outlives_clients(Found),
        Queue <- [stoat_broker:name(Found)], not lists:member(Queue, Inside),
        {true, Format} <- [
            {is_integer(stoat_broker:setting(<<"expires">>, Found)),
             "may expire: ~ts, if its clients pause with another batch; the script keeps it alive"},
            {stoat_limits:can_overflow(Found),
             "may overflow: ~ts, if its consumers pause with another batch; keep them running"}]].

check_queues(Queues) ->
    require_room_for_retries(Queues),
    stoat_progress:report(
        lists:flatmap(fun of_queue/1, Queues) ++ outside_senders(Queues) ++ shovel_targets()
        ++ reply_queues(fetch(route))).

%% The policy that a classic queue will have as a quorum queue; empty if it is not converted.
conversion(Found) ->
    [Policy || {ok, Policy} <- [maps:find(stoat_broker:name(Found), fetch(converted))],
               stoat_broker:type(Found) =:= <<"classic">>].

of_queue(Queue) ->
    Found = stoat_broker:lookup(Queue),
    #{total := Total, ready := Ready, dead := Dead} = stoat_broker:depth(Queue),
    Unacked = Total - Ready - Dead,
    HasConsumers = is_consumed(Queue),
    Limit = stoat_broker:length_limit(Found),
    Conversion = conversion(Found),
    [stoat_command:note("may wait: ~ts is nearly full and has no consumers", [label(Queue)])
     || not HasConsumers, stoat_limits:is_nearly_full(Queue)],
    [stoat_command:note("changes: ~ts ignores ~s in its policy, but will obey it as a quorum queue",
                        [label(Queue), Key])
     || #{} = Policy <- Conversion,
        Key <- maps:keys(maps:with([<<"delivery-limit">>, <<"dead-letter-strategy">>], Policy))],
    Hazards =
        [{unacked, text("has ~b unacked messages and a length limit of ~b, so it drops some if its "
                        "consumers stop without acking them", [Unacked, Count])}
         || #{rejects := false, count := Count} <- [Limit], Unacked > Count]
        ++ [{redelivery, "has a delivery limit of 0, so it drops what its consumers have not acked "
                         "when they stop"}
            || HasConsumers, stoat_broker:delivery_limit(Found) =:= 0]
        ++ [{expiry, "has an expiry and no consumers; as a quorum queue, it may expire with its "
                     "messages although clients keep declaring it"}
            || _ <- Conversion, not HasConsumers,
               Total > 0 orelse stoat_broker:values(<<"dead-letter-exchange">>, Found) =/= [],
               is_integer(stoat_broker:setting(<<"expires">>, Found))]
        ++ [{Key, text("gets ~s ~b from a policy for quorum queues, so its messages may expire",
                       [Key, Later])}
            || #{} = Policy <- Conversion,
               {Key, Later} <- maps:to_list(maps:with([<<"message-ttl">>, <<"expires">>], Policy)),
               Later < stoat_broker:setting(Key, Found)]
        ++ [{overflow, "rejects publishes at its limit, but as a quorum queue it follows its "
                       "policy's drop-head instead"}
            || #{<<"overflow">> := <<"drop-head">>} <- Conversion, Limit =/= none,
               <<"reject", _/binary>> <- stoat_broker:values(<<"overflow">>, Found)],
    [{{Kind, Queue}, text("~ts ~ts", [label(Queue), Text])} || {Kind, Text} <- Hazards].

%% Names the queues that will stop the upgrade, and then all others that dead-letter at most once:
%% nothing shows whether their messages will expire. It reads the export, because --check keeps no
%% record.
retry_queues([Json]) ->
    Conversions = stoat_definitions:conversions(rabbit_json:decode(Json)),
    Findings = of_restart(Conversions),
    [stoat_command:note("before the upgrade: ~ts", [Text]) || {_, Text} <- Findings],
    Named = maps:from_list([{Queue, true} || {{_, Queue}, _} <- Findings]),
    [stoat_command:note("may lose dead letters: ~ts, if its messages expire or are rejected while "
                        "a node restarts", [label(Queue)])
     || Found <- stoat_broker:queues(), stoat_broker:outlives_clients(Found),
        Queue <- [stoat_broker:name(Found)], not maps:is_key(Queue, Named),
        can_drop_dead_letters(Found, Conversions)].

%% A classic queue has no at-least-once strategy.
can_drop_dead_letters(Found, Conversions) ->
    case quorum_settings(Found, Conversions) of
        [Values] -> dead_letters_at_most_once(Values);
        [] -> stoat_broker:type(Found) =:= <<"classic">>
                  andalso stoat_broker:values(<<"dead-letter-exchange">>, Found) =/= []
    end.

%% A quorum queue sends an at-most-once dead letter even if its target cannot take it, as during an
%% election or the boot of the only node. Conversions are those that come before the restart.
of_restart(Conversions) ->
    [{{dead_letters_at_restart, Queue},
      text("~ts dead-letters at most once, so it can lose messages that expire while a node "
           "restarts; pause its publishers until the upgrade is over and accept this once it is "
           "empty, or give it dead-letter-strategy at-least-once and overflow reject-publish, in a "
           "policy for quorum queues that repeats its current one without the ha- keys",
           [label(Queue)])}
     || Found <- stoat_broker:queues(), Queue <- [stoat_broker:name(Found)],
        Values <- quorum_settings(Found, Conversions),
        dead_letters_at_most_once(Values), expires_during_restart(Queue, Values)].

%% A function that gives a key's values in the arguments and then in the policy, once the queue is
%% a quorum queue; an empty list if it will not be one.
quorum_settings(Found, Conversions) ->
    case {stoat_broker:type(Found), maps:find(stoat_broker:name(Found), Conversions)} of
        {<<"quorum">>, _} -> [fun(Key) -> stoat_broker:values(Key, Found) end];
        {<<"classic">>, {ok, Predicted}} ->
            Policy = case Predicted of null -> stoat_broker:policy(Found); _ -> Predicted end,
            [fun(Key) ->
                 [converted_argument(Value) || Value <- stoat_broker:arguments(Key, Found)]
                     ++ maps:values(maps:with([Key], Policy))
             end];
        _ -> []
    end.

converted_argument(<<"reject-publish-dlx">>) -> <<"reject-publish">>;
converted_argument(Value) -> Value.

%% The argument has precedence for the strategy, and the policy for the overflow.
dead_letters_at_most_once(Values) ->
    Values(<<"dead-letter-exchange">>) =/= []
        andalso not (lists:prefix([<<"at-least-once">>], Values(<<"dead-letter-strategy">>))
                     andalso lists:suffix([<<"reject-publish">>], Values(<<"overflow">>))).

%% Messages may have their own expiration. Consumers can stay only if there is another node.
expires_during_restart(Queue, Values) ->
    HasTTL = Values(<<"message-ttl">>) =/= [],
    case is_consumed(Queue) of
        true -> HasTTL andalso stoat_broker:members() =:= [node()];
        false -> HasTTL orelse stoat_broker:total(Queue) > 0
    end.

%% A temporary queue without bindings can get messages only by name, as replies are sent.
reply_queues(<<"in-place">>) -> [];
reply_queues(<<"blue-green">>) ->
    lists:ukeysort(1, [
        {{replies, Vhost},
         text("~ts looks like a reply queue; replies are lost while the consumers use the new "
              "cluster and their callers the old one, so move the callers with the consumers",
              [label(Queue)])}
        || Found <- stoat_broker:queues(), not stoat_broker:is_lasting(Found),
           {Vhost, _} = Queue <- [stoat_broker:name(Found)], stoat_broker:bindings(Queue) =:= [],
           amqqueue:get_exclusive_owner(Found) =/= none
               orelse (catch stoat_broker:consumers(Queue) > 0) =:= true]).

%% After its pause, a shovel delivers all that has collected at full speed.
shovel_targets() ->
    [{{shovel_target, Queue},
      text("~ts has a small length limit, and drops messages when the shovel ~ts catches up after "
           "its pause; raise the limit or set overflow to reject-publish", [label(Queue), Shovel])}
     || {Queue, [Shovel | _]} <- maps:to_list(fetch(shovels)), stoat_broker:exists(Queue),
        stoat_limits:drops_in_burst(stoat_broker:lookup(Queue))].

%% A dead letter that names a queue is dropped while that queue is replaced. The senders in the
%% export are emptied first, but temporary and newer ones are not.
outside_senders(Queues) ->
    [{{dead_letters_by_name, Target},
      text("~ts is not moved and dead-letters to ~ts by name, so its messages may be lost",
           [label(Sender), Key])}
     || Found <- stoat_broker:queues(),
        [<<>> | _] <- [stoat_broker:values(<<"dead-letter-exchange">>, Found)],
        [Key | _] <- [stoat_broker:values(<<"dead-letter-routing-key">>, Found)],
        {Vhost, Name} = Sender <- [stoat_broker:name(Found)], Target <- [{Vhost, Key}],
        not maps:is_key({<<"queue">>, Vhost, Name}, fetch(expected)),
        lists:member(Target, Queues), stoat_broker:total(Sender) > 0].

%% The TTL of moved messages starts again, so those of a queue without consumers all expire at once.
%% Returns pairs of such a queue and the queues that this burst could overflow. A target that is
%% full and idle overflows anyway.
delay_queues(Queues) ->
    [{Queue, Targets}
     || {Queue, All} <- maps:to_list(maps:with(Queues, fetch(dead_letter_targets))),
        not is_consumed(Queue),
        [_ | _] = Targets <- [[Target || Target <- All -- [Queue], stoat_broker:exists(Target),
                                         stoat_limits:is_in_reach(Target),
                                         is_consumed(Target)
                                             orelse not stoat_limits:is_full(Target)]]].

is_consumed(Queue) ->
    maps:is_key(Queue, fetch(consumed)) orelse stoat_broker:consumers(Queue) > 0
        orelse stoat_clients:is_polled(Queue).

%% A transfer fills a delay queue only as far as its targets have room, so it would never catch up.
require_room_for_retries(Queues) ->
    [stoat_command:stop(
         "the ~b messages of ~ts would all expire at once after the move, and overflow ~ts. Raise "
         "that length limit and export again, or use ~ts",
         [stoat_broker:total(Queue), label(Queue), element(2, Target), stoat_limits:option(Target)])
     || {Queue, Targets} <- delay_queues(Queues),
        is_integer(stoat_broker:setting(<<"message-ttl">>, stoat_broker:lookup(Queue))),
        Target <- Targets, not maps:is_key(Target, fetch(overflowing)),
        #{rejects := false} = Limit <- [stoat_broker:length_limit(stoat_broker:lookup(Target))],
        {Count, Bytes} <- [stoat_limits:room_beside(Limit, [Queue])], min(Count, Bytes) < 0].
