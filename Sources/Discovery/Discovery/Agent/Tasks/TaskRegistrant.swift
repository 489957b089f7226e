import HTTP
import Model
import Platform

/// A task that registers services, and the rules for what it may register. Pure.
struct TaskRegistrant: Sendable {
    enum Limits {
        /// Of one task. Every node keeps them in memory, and each running check takes a thread.
        static let services = 16
        static let checks = 16
    }

    private static let grant: String = "The label \(Label.discovery).services.write allows other names"

    let scope: TaskScope
    private let task: TaskCaller

    init(_ task: TaskCaller) {
        scope = TaskScope(taskID: task.taskID)
        self.task = task
    }

    /// Nil for a service without a stack.
    private var stack: String? { if case .stack(let name) = task.owner { name } else { nil } }

    /// The registration as the node stores it.
    ///
    /// - Parameter isOwnAddress: whether the service has no address, or one that leads to the task. Other tasks then get the task's
    ///   address on the network that they share with it, and otherwise the address as it is.
    /// - Throws: `HTTPError` 403 for what a task may not register, 400 for what is invalid.
    func adopted(_ registration: ServiceRegistration, isOwnAddress: Bool, in catalog: Catalog) throws(HTTPError)
        -> ServiceRegistration
    {
        var adopted = ServiceRegistration(checks: [])
        if var service = registration.service {
            try checkName(service.name, in: catalog)
            service.id = scope.stored(service.id)
            // `InstanceNetworks` separates its entries with commas.
            if service.address.contains(byte: ",") { throw HTTPError(.badRequest, "Invalid service address") }
            let given: [NetworkAddress] = task.networks.map {
                NetworkAddress(networkID: $0.networkID, address: service.address)
            }
            service.networks = InstanceNetworks(isOwnAddress ? task.networks : given, port: service.port)
            if service.address.isEmpty { service.address = task.networks.first?.address ?? "" }
            service.tagAddress()
            // Instances of the cluster's tasks have the same key. Clients cannot set it here, because it has dots.
            service.meta[StackLabel.name] = stack
            try ServiceRegistration.checkSize(of: service)
            adopted.service = service
        }
        for check in registration.checks { adopted.checks.append(try self.adopted(check)) }
        return adopted
    }

    /// The check as the node stores it.
    ///
    /// - Throws: `HTTPError` 403 for what a task may not register, 400 for what is invalid.
    func adopted(_ check: CheckDefinition) throws(HTTPError) -> CheckDefinition {
        // By the fields, because the kind depends on the ID too.
        guard check.command.isEmpty, check.container.isEmpty, check.aliasNode.isEmpty, check.aliasService.isEmpty else {
            throw Self.refusal(
                "a task cannot register checks that run a command or follow another service. Use an HTTP, TCP, UDP, gRPC or TTL check"
            )
        }
        guard !check.serviceID.isEmpty else {
            throw Self.refusal(
                "a check without ServiceID would apply to all services of the node. Set it to a service that this task has registered"
            )
        }
        var check = check
        check.id = scope.stored(check.id)
        check.serviceID = scope.stored(check.serviceID)
        return try CheckRules.checked(check, allowsCommands: false)
    }

    /// - Throws: `HTTPError` 403 if the task would have more than its share with the registration.
    func checkCount(adding registration: ServiceRegistration, to registry: LocalRegistry) throws(HTTPError) {
        var own: LocalRegistry = registry.part(of: scope) { $0 }
        own.register(registration, replacesChecks: false, at: .zero)
        let checks: Int = own.checks.values.count { $0.definition.kind != .maintenance }
        guard own.services.count <= Limits.services, checks <= Limits.checks,
            own.checks.count <= Limits.services + Limits.checks
        else {
            throw Self.refusal(
                "a task may register \(Limits.services) services and \(Limits.checks) checks. Deregister some")
        }
    }

    /// A name in use belongs to the stack of its instances. An unused one must begin with the name of the stack.
    private func checkName(_ name: String, in catalog: Catalog) throws(HTTPError) {
        if CatalogName(name) == CatalogName(task.serviceName) || task.policy.allows(.write, .service, named: name) {
            return
        }
        guard let stack else {
            throw Self.refusal(
                "a service without a stack may register only its own name, '\(task.serviceName)'. \(Self.grant)")
        }
        let instances: [CatalogInstance] = catalog.instances(of: name)
        guard instances.allSatisfy({ $0.service.meta[StackLabel.name] == stack }) else {
            throw Self.refusal("service '\(name)' does not belong to stack \(stack). Use another name")
        }
        guard !instances.isEmpty || Self.isName(name, ofStack: stack) else {
            throw Self.refusal(
                "a task of stack \(stack) may not register '\(name)'. Name the service \(stack), \(stack)-NAME or \(stack)_NAME, "
                    + "with no underscore in NAME. \(Self.grant)")
        }
    }

    /// Patroni and Spring turn underscores into dashes. With a further underscore, it could be a service of the stack `STACK-x`.
    private static func isName(_ name: String, ofStack stack: String) -> Bool {
        guard let rest = name.lowercased().after(bytes: stack.lowercased()) else { return false }
        guard let separator = rest.utf8.first else { return true }
        return "-_".utf8.contains(separator) && !rest.utf8.dropFirst().contains(UInt8(ascii: "_"))
    }

    static func refusal(_ reason: String) -> HTTPError { HTTPError(.forbidden, "Permission denied: \(reason)") }
}
