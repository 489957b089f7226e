import HTTP
import Model
import Platform

/// `/v1/agent/...` for tasks. Each task seems to have an agent of its own, which has only what that task has registered.
extension LocalServices {
    /// The task's scope takes the place of permissions: it can name only its own services and checks.
    func answer(_ route: AgentRoute, _ request: HTTPRequest, of task: TaskRegistrant) async throws -> HTTPResponse {
        let scope: TaskScope = task.scope
        switch route {
        case .node, .version, .services, .checks, .healthByName:
            return try await read(route, request, within: .all, of: scope)
        case .service(let id): return try await read(.service(scope.plain(id)), request, within: .all, of: scope)
        case .health(let id): return try await read(.health(id: scope.plain(id)), request, within: .all, of: scope)
        case .registerService, .registerCheck:
            try await register(route, request, by: task)
            return HTTPResponse()
        case .changeService(let action, let id):
            return try await change(.changeService(action, id: scope.stored(id)), request, within: .all)
        case .changeCheck(let action, let id):
            return try await change(.changeCheck(action, id: scope.stored(id)), request, within: .all)
        case .members, .metrics, .monitor, .reload, .leave, .maintenance, .join, .forceLeave:
            throw TaskRegistrant.refusal("this call is about the node. A task may use only its own services and checks")
        }
    }

    private func register(_ route: AgentRoute, _ request: HTTPRequest, by task: TaskRegistrant) async throws {
        let body: [UInt8] = try await request.body.collect(upTo: ServiceRegistration.Limits.bodyBytes)
        // Commands are refused in the next step, with advice that fits a task.
        let requested: ServiceRegistration =
            route == .registerService
            ? try ServiceRegistration.request(body, allowsCommands: true)
            : ServiceRegistration(checks: [try CheckDefinition.request(body, allowsCommands: true)])
        let address: String = requested.service?.address ?? ""
        var isOwnAddress: Bool = address.isEmpty
        if !isOwnAddress {
            isOwnAddress = (try? await settings.sandboxes?.target(address, inTask: task.scope.taskID)) != nil
        }
        let registration: ServiceRegistration = try task.adopted(
            requested, isOwnAddress: isOwnAddress, in: catalog.current)
        try task.checkCount(adding: registration, to: registry)
        for check in registration.checks { try await checkTarget(of: check, task.scope) }
        // Other requests of the task may have been answered meanwhile.
        try task.checkCount(adding: registration, to: registry)
        if registration.service != nil { return try await add(registration, request.query) }
        for check in registration.checks { try await add(check) }
    }

    /// A name that does not resolve yet is accepted, because a task may start before its name is published. Each run resolves it again.
    private func checkTarget(of check: CheckDefinition, _ scope: TaskScope) async throws(HTTPError) {
        guard let host = check.host, let sandboxes = settings.sandboxes else { return }
        let target: SandboxTarget?
        do { target = try await sandboxes.target(host, inTask: scope.taskID) } catch { return }
        if target == nil { throw TaskRegistrant.refusal(ProbeClient.outsideSandbox(host)) }
    }

    /// Removes the registrations of tasks whose container has exited. Only the node knows that, and needs no manager for it.
    func removeRegistrationsOfExitedTasks() async {
        for scope in Array(registry.taskServices.keys) {
            if await settings.sandboxes?.isRunning(task: scope.taskID) == true { continue }
            for id in registry.taskServices[scope] ?? [] { registry.removeService(id) }
            settle()
        }
    }
}
