-module(stoat_hazards).
%% Finds the queues that would lose messages through the pause or the conversion itself, however
%% well their transfer goes.
-export([check/1, check_queues/1, delay_queues/1]).
-import(stoat_command, [text/2, label/1]).
-import(stoat_record, [fetch/1]).

check(Arguments) -> check_queues(stoat_holding:existing(Arguments)).

check_queues(Queues) ->
    require_room_for_retries(Queues),
    stoat_progress:report(lists:flatmap(fun of_queue/1, Queues) ++ outside_senders(Queues)).

of_queue(Queue) ->
    Found = stoat_broker:lookup(Queue),
    #{total := Total, ready := Ready, dead := Dead} = stoat_broker:depth(Queue),
    Unacked = Total - Ready - Dead,
    HasConsumers = stoat_broker:consumers(Queue) > 0,
    Limit = stoat_broker:length_limit(Found),
    Conversion = [Policy || {ok, Policy} <- [maps:find(Queue, fetch(converted))],
                            stoat_broker:type(Found) =:= <<"classic">>],
    [stoat_command:note("may wait: ~ts is nearly full and has no consumers", [label(Queue)])
     || not HasConsumers, stoat_limits:is_nearly_full(Queue)],
    Hazards =
        [{unacked, text("has ~b unacked messages and a length limit of ~b, so it drops some if its "
                        "consumers stop without acking them", [Unacked, Count])}
         || #{rejects := false, count := Count} <- [Limit], Unacked > Count]
        ++ [{redelivery, "has a delivery limit of 0, so it drops what its consumers have not acked "
                         "when they stop"}
            || HasConsumers, stoat_broker:delivery_limit(Found) =:= 0]
        ++ [{expiry, "has messages, an expiry and no consumers; as a quorum queue, it may expire "
                     "although clients keep declaring it"}
            || _ <- Conversion, Total > 0, not HasConsumers,
               is_integer(stoat_broker:setting(<<"expires">>, Found))]
        ++ [{overflow, "rejects publishes at its limit, but as a quorum queue it follows its "
                       "policy's drop-head instead"}
            || #{<<"overflow">> := <<"drop-head">>} <- Conversion, Limit =/= none,
               <<"reject", _/binary>> <- stoat_broker:values(<<"overflow">>, Found)],
    [{{Kind, Queue}, text("~ts ~ts", [label(Queue), Text])} || {Kind, Text} <- Hazards].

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
%% Returns pairs of such a queue and the consumed queues that this burst could overflow.
delay_queues(Queues) ->
    IsConsumed = fun(Queue) ->
        maps:is_key(Queue, fetch(consumed)) orelse stoat_broker:consumers(Queue) > 0
    end,
    [{Queue, Targets}
     || {Queue, All} <- maps:to_list(maps:with(Queues, fetch(dead_letter_targets))),
        not IsConsumed(Queue),
        [_ | _] = Targets <- [[Target || Target <- All -- [Queue], stoat_broker:exists(Target),
                                         stoat_limits:is_in_reach(Target), IsConsumed(Target)]]].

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
