-- `forward_auth` asks a service about a request, through the frontend `checks`. It sets `txn.admitted` after an answer of 2xx, and
-- gives any other answer to the client. The rule after it refuses the request if the script fails.
-- `add_auth_cookies` gives the client the cookies of a 2xx answer.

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
