/// The Lua script that HAProxy loads, for what its rules cannot do.
enum ProxyScript {
    static let text = helpers + sleep + forwardAuth

    /// `await_task` holds a request for 30 s at most. It sleeps first, because the route's last task may not be disabled yet.
    /// `join_forwarded_for` makes one header of several.
    /// `matches_apr1` is MD5-crypt with Apache's prefix.
    private static let helpers = #"""
        local task_seconds = 30

        core.register_action("await_task", { "http-req", "tcp-req" }, function(txn)
            local backend = txn:get_var("txn.route"):match("^[^:]*")
            for _ = 1, task_seconds * 20 do
                core.msleep(50)
                if txn.c:nbsrv(backend) > 0 or txn.f:stopping() == 1 then return end
            end
        end)

        core.register_action("join_forwarded_for", { "http-req" }, function(txn)
            local lines = txn.http:req_get_headers()["x-forwarded-for"]
            txn.http:req_set_header("X-Forwarded-For", table.concat(lines, ", ", 0, #lines))
        end)

        core.register_fetches("matches_apr1", function(txn)
            local hash, password = txn:get_var("txn.hash"), txn.f:http_auth_pass()
            if #password > 255 then return false end
            local salt = hash:match("^%$apr1%$([^$]*)")
            local function md5(text) return txn.c:digest(text, "md5") end
            local sum = md5(password .. salt .. password)
            local text = password .. "$apr1$" .. salt .. sum:rep(#password // 16 + 1):sub(1, #password)
            local bits = #password
            while bits > 0 do
                text, bits = text .. (bits & 1 == 1 and "\0" or password:sub(1, 1)), bits >> 1
            end
            sum = md5(text)
            for round = 0, 999 do
                local middle = (round % 3 > 0 and salt or "") .. (round % 7 > 0 and password or "")
                sum = md5(round & 1 == 1 and password .. middle .. sum or sum .. middle .. password)
            end
            local digits = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
            local result = "$apr1$" .. salt .. "$"
            for _, group in ipairs({ { 1, 7, 13 }, { 2, 8, 14 }, { 3, 9, 15 }, { 4, 10, 16 }, { 5, 11, 6 }, { 12 } }) do
                local value = 0
                for _, place in ipairs(group) do value = value << 8 | sum:byte(place) end
                for _ = 0, #group do
                    result, value = result .. digits:sub(value % 64 + 1, value % 64 + 1), value >> 6
                end
            end
            return result == hash
        end)

        """#

    /// `await_wake` holds a request while its service sleeps, and tells the daemon so once a second. A daemon that restarts, or that looks
    /// for a leader, therefore needs no memory of it. The request then waits for a task and a turn, which `end_turn` frees when its answer
    /// begins. It sets `txn.wait` to a `SleepRules.Outcome`.
    private static let sleep = #"""

        local sleeping = Map.new("\#(ProxyMap.sleeping.rawValue)", Map._str)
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
            if socket:connect("127.0.0.1", \#(SleepRules.wakePort)) and socket:send(service) then socket:receive("*a") end
            socket:close()
        end

        -- Each thread has its own copy of these variables, and a share of the turns.
        local turns, turns_of_thread = {}, nil

        local function take_turn(txn, service)
            turns_of_thread = turns_of_thread or math.max(1, \#(SleepRules.turns) // core.get_info().Nbthread)
            turns[service] = turns[service] or {}
            local taken, now = turns[service], clock()
            for place = 1, turns_of_thread do
                if not taken[place] or taken[place].ends <= now then
                    taken[place] = { ends = now + \#(SleepRules.turnSeconds) }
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

        """#

    /// `forward_auth` asks a service about a request, through the frontend `checks`. It sets `txn.admitted` after an answer of 2xx, and
    /// gives any other answer to the client. The rule after it refuses the request if the script fails.
    /// `add_auth_cookies` gives the client the cookies of a 2xx answer.
    private static let forwardAuth = #"""

        local function spelled(name) return (name:lower():gsub("[^%w*]", "-")) end

        -- Some servers read any sign in a name as "-", so that all these spellings count.
        local function is_listed(name, list)
            name = spelled(name)
            for entry in list:gmatch("[^,]+") do
                local start = spelled(entry):match("^(.*)%*$")
                if name == spelled(entry) or start and name:sub(1, #start) == start then return true end
            end
            return false
        end

        local framing = "connection,keep-alive,te,trailer,transfer-encoding,upgrade,content-length,expect,host,x-martlet-check"
        -- Login services take these for the request that they are asked about.
        local claims = "x-forwarded-method,x-forwarded-uri,x-forwarded-host,x-original-*"
        local body_limit = 32768

        local function read_body(socket, headers)
            local size = tonumber((headers["content-length"] or {})[1])
            if size then return size > 0 and size <= body_limit and socket:receive(size) or "" end
            local body = ""
            while headers["transfer-encoding"] do
                size = tonumber(socket:receive("*l") or "", 16)
                if size == 0 then return body end
                local piece = size and #body + size <= body_limit and socket:receive(size + 2)
                if not piece then break end
                body = body .. piece:sub(1, size)
            end
            return ""
        end

        local function read_answer(socket, interim_left)
            local status = tonumber((socket:receive("*l") or ""):match("^HTTP/1%.%d ([1-5]%d%d)%f[%D]"))
            local headers = {}
            while status do
                local line = socket:receive("*l")
                if line == "" and status < 200 then
                    if interim_left == 0 then return end
                    return read_answer(socket, interim_left - 1)
                end
                if line == "" then return status, headers, status >= 300 and read_body(socket, headers) end
                local name, value = (line or ""):match("^([^:]+): *(.*)$")
                if not name then return end
                headers[name:lower()] = headers[name:lower()] or {}
                table.insert(headers[name:lower()], value)
            end
        end

        local function ask(socket, request)
            socket:settimeout(30)
            if socket:connect("abns@checks") and socket:send(request) then return read_answer(socket, 5) end
        end

        core.register_action("forward_auth", { "http-req" }, function(txn, route, host, target, copied, sent, cookies)
            local lines = {
                "GET " .. target .. " HTTP/1.1", "host: " .. host, "x-martlet-check: " .. route,
                "x-forwarded-method: " .. txn.sf:method(), "x-forwarded-host: " .. txn.sf:req_fhdr("host"),
                "x-forwarded-uri: " .. txn.sf:pathq(),
            }
            for name, values in pairs(txn.http:req_get_headers()) do
                local is_copied = is_listed(name, copied)
                if is_copied then txn.http:req_del_header(name) end
                local is_wanted = is_listed(name, sent .. ",x-forwarded-for,x-forwarded-proto")
                    and (not is_copied or name == "authorization" or name == "cookie" or name:match("^x%-forwarded%-"))
                if is_wanted and not is_listed(name, framing) and not is_listed(name, claims) then
                    for index = 0, #values do table.insert(lines, name .. ": " .. values[index]) end
                end
            end
            if txn:get_var("txn.admitted") then return end
            local socket = core.tcp()
            local status, headers, body = ask(socket, table.concat(lines, "\r\n") .. "\r\n\r\n")
            socket:close()
            if not status then return end
            for name in framing:gmatch("[^,]+") do headers[name] = nil end
            if status >= 300 then
                if body == "" then headers["content-encoding"] = nil end
                return txn:done(txn:reply({ status = status, headers = headers, body = body }))
            end
            local kept = {}
            for name, values in pairs(headers) do
                for _, value in ipairs(values) do
                    if is_listed(name, copied) then txn.http:req_add_header(name, value) end
                    if name == "set-cookie" and is_listed(value:match("^[^=]*"), cookies) then table.insert(kept, value) end
                end
            end
            if #kept > 0 then txn:set_var("txn.auth_cookies", table.concat(kept, "\n")) end
            txn:set_var("txn.admitted", true)
        end, 6)

        core.register_action("add_auth_cookies", { "http-res" }, function(txn)
            for cookie in txn:get_var("txn.auth_cookies"):gmatch("[^\n]+") do txn.http:res_add_header("set-cookie", cookie) end
        end)

        """#
}
