-- `deny_unanswered` ends a request whose task has closed the connection without a response. HAProxy would end it in the same way, but
-- neither log nor count it. It does nothing if the client has left, or if the task may still respond.

core.register_action("deny_unanswered", { "tcp-res" }, function(txn)
    if txn.req:may_recv() and not txn.res:may_recv() then return act.DENY end
end)
