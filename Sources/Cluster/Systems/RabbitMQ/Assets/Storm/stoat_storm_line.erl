-module(stoat_storm_line).
%% A delay line: items leave in the order in which they came. Its timers send `Order` to the replica
%% that owns it, which then calls release/2.
-export([new/0, delay/3, is_open/1, add/3, release/2, filter/2, to_list/1]).
-export_type([delay/0, line/0]).

%% Everything waits until the fault ends, or each item for so many milliseconds.
-type delay() :: stall | pos_integer().

-record(line, {delay = stall, until = stoat_storm:now(), items = queue:new()}).
-opaque line() :: #line{}.

-spec new() -> line().
new() -> #line{}.

-spec delay(delay(), pos_integer(), line()) -> line().
delay(Delay, Time, Line) -> Line#line{delay = Delay, until = stoat_storm:now() + Time}.

%% Whether a new item would not have to wait.
-spec is_open(line()) -> boolean().
is_open(#line{until = Until, items = Items}) -> queue:is_empty(Items) andalso Until =< stoat_storm:now().

-spec add(term(), term(), line()) -> line().
add(Item, Order, #line{delay = Delay, until = Until, items = Items} = Line) ->
    Due = case Delay of stall -> Until; _ -> min(Until, stoat_storm:now() + Delay) end,
    queue:is_empty(Items) andalso wake(Due, Order),
    Line#line{items = queue:in({Due, Item}, Items)}.

%% Removes the items that are due.
-spec release(term(), line()) -> {[term()], line()}.
release(Order, #line{items = Items} = Line) ->
    Now = stoat_storm:now(),
    {Due, Rest} = lists:splitwith(fun({Time, _}) -> Time =< Now end, queue:to_list(Items)),
    [wake(Time, Order) || {Time, _} <- lists:sublist(Rest, 1)],
    {[Item || {_, Item} <- Due], Line#line{items = queue:from_list(Rest)}}.

-spec filter(fun((term()) -> boolean()), line()) -> line().
filter(IsKept, #line{items = Items} = Line) ->
    Line#line{items = queue:filter(fun({_, Item}) -> IsKept(Item) end, Items)}.

-spec to_list(line()) -> [term()].
to_list(#line{items = Items}) -> [Item || {_, Item} <- queue:to_list(Items)].

wake(Time, Order) -> stoat_storm_replica:later(max(0, Time - stoat_storm:now()), Order).
