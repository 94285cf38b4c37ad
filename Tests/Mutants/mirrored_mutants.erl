-module(mirrored_mutants).
%% Replication bugs for the mirrored queues of RabbitMQ 3.13.7. plant.erl describes the format.
-compile([export_all, nowarn_export_all]).
-import(mutant, [hit/1, changed/2, field/3, with/4]).

mirror_skips_publishes() -> {rabbit_mirror_queue_slave, process_instruction, 2}.
mirror_skips_publishes(Original, [{publish, Channel, Flow, _, Message} = Instruction, State]) ->
    Id = mc:get_annotation(id, Message),
    case erlang:phash2(Id, 10) of
        0 -> Original(hit({discard, Channel, Flow, Id}), State);
        _ -> Original(Instruction, State)
    end;
mirror_skips_publishes(Original, Arguments) -> unchecked(Original, Arguments).

mirror_ignores_acks() -> {rabbit_mirror_queue_slave, process_instruction, 2}.
mirror_ignores_acks(_, [{ack, _}, State]) -> hit({ok, State});
mirror_ignores_acks(Original, Arguments) -> unchecked(Original, Arguments).

mirror_acks_on_delivery() -> {rabbit_mirror_queue_slave, process_instruction, 2}.
mirror_acks_on_delivery(Original, [{drop, Length, Count, true}, State]) ->
    unchecked(Original, [hit({drop, Length, Count, false}), State]);
mirror_acks_on_delivery(Original, Arguments) -> unchecked(Original, Arguments).

promotion_drops_unacked() -> {rabbit_mirror_queue_master, promote_backing_queue_state, 8}.
promotion_drops_unacked(Original, [Name, Coordinator, Store, Messages, Group, [_ | _] = Tags | Rest]) ->
    {Ids, Remaining} = hit(Store:ack(Tags, Messages)),
    gm:broadcast(Group, {ack, Ids}),
    apply(Original, [Name, Coordinator, Store, Remaining, Group, [] | Rest]).

sync_drops_last_message() -> {rabbit_mirror_queue_sync, batch_publish, 4}.
sync_drops_last_message(Original, [[_, _ | _] = Batch | Rest]) ->
    apply(Original, [hit(lists:droplast(Batch)) | Rest]).

empty_mirror_counts_as_synced() -> {rabbit_mirror_queue_slave, set_delta, 2}.
empty_mirror_counts_as_synced(Original, [Missing, State]) -> Original(changed(Missing, 0), State).

%% A synchronised mirror crashes if it notices that its depth is wrong. These bugs stay silent.
unchecked(Original, [Instruction, State]) ->
    Set = fun(Delta, Mirror) -> with(rabbit_mirror_queue_slave, depth_delta, Delta, Mirror) end,
    case {field(rabbit_mirror_queue_slave, depth_delta, State), Instruction} of
        {0, {depth, _}} -> {ok, State};
        {0, _} ->
            {Result, Next} = Original(Instruction, Set(undefined, State)),
            {Result, Set(0, Next)};
        _ -> Original(Instruction, State)
    end.
