-- `deny_unanswered` ends a request whose task has closed the connection without a response. HAProxy would end it in the same way, but
-- neither log nor count it. It does nothing if the client has left, or if the task may still respond.

-- HAProxy 3 responds with 502 if the connection to the task was new. `bs.id` counts its earlier requests, and is missing in HAProxy 2.
local function gets_error_page(txn)
    return txn.f.bs_id ~= nil and txn.f:bs_id() == 0
end

core.register_action("deny_unanswered", { "tcp-res" }, function(txn)
    if txn.req:may_recv() and not txn.res:may_recv() and not gets_error_page(txn) then return act.DENY end
end)
