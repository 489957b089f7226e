-- `await_task` holds a request for `task_seconds` at most. It sleeps first, because the route's last task may not be disabled yet.
-- `join_forwarded_for` makes one header of several.
-- `matches_apr1` is MD5-crypt with Apache's prefix.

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
