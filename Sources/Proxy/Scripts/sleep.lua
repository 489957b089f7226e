-- `await_wake` holds a request while its service sleeps, and tells the daemon so once a second. A daemon that restarts, or that looks
-- for a leader, therefore needs no memory of it. The request then waits for a task and a turn, which `end_turn` frees when its answer
-- begins. It sets `txn.wait` to a `SleepRules.Outcome`.

local sleeping = Map.new(sleeping_map, Map._str)
local told_at = {}

local function clock()
    local now = core.now()
    return now.sec + now.usec / 1e6
end

local function tell_daemon(service)
    if told_at[service] == core.now().sec then return end
    told_at[service] = core.now().sec
    local socket = core.tcp()
    socket:settimeout(1)
    if socket:connect("127.0.0.1", wake_port) and socket:send(service) then socket:receive("*a") end
    socket:close()
end

-- Each thread has its own copy of these variables, and a share of the turns.
local turns, turns_of_thread = {}, nil

local function take_turn(txn, service)
    turns_of_thread = turns_of_thread or math.max(1, all_turns // core.get_info().Nbthread)
    turns[service] = turns[service] or {}
    local taken, now = turns[service], clock()
    for place = 1, turns_of_thread do
        if not taken[place] or taken[place].ends <= now then
            taken[place] = { ends = now + turn_seconds }
            txn:set_priv(taken[place])
            return true
        end
    end
    return false
end

local function await_turn(txn, service, backend, seconds)
    local start, without_task_since = clock(), nil
    while txn.f:stopping() ~= 1 do
        if sleeping:lookup(service) then
            if clock() - start >= seconds then return "expired" end
            without_task_since = nil
        elseif txn.c:nbsrv(backend) > 0 then
            if take_turn(txn, service) then return "turn" end
            without_task_since = nil
        else
            without_task_since = without_task_since or clock()
            if clock() - without_task_since >= task_seconds then return "expired" end
        end
        tell_daemon(service)
        core.msleep(20)
    end
    return "reloaded"
end

core.register_action("await_wake", { "http-req" }, function(txn, service, backend, seconds)
    txn:set_var("txn.wait", await_turn(txn, service, backend, tonumber(seconds)))
end, 3)

core.register_action("end_turn", { "http-res" }, function(txn) txn:get_priv().ends = 0 end)
