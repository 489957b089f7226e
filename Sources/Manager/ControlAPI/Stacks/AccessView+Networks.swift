import Model
import Planning
import Platform
import Store

/// The networks that an administrator has granted to stacks. Their deployers may attach services to them, and do nothing else.
extension AccessView {
    /// The granted networks that the caller may not read, with nothing but their names and IDs. A deployment needs these two.
    var grantedNetworks: [Network] {
        guard policy?.allows(.read, .network) == false else { return [] }
        let records = snapshot.all(StackSettings.self) { $0.grantedNetworks != nil }
        let ids = records.filter { allows(.read, stack: $0.id) }.flatMap { $0.grantedNetworks ?? [] }
        return Set(ids).sorted().compactMap { snapshot.get(Network.self, $0) }.filter { !shows($0) }.map {
            Network(id: $0.id, createdAt: $0.createdAt, name: $0.networkName, driver: $0.driver)
        }
    }

    /// Whether a network is granted to the stack of a service, and the caller may deploy that stack.
    func mayAttach(_ spec: ServiceSpec, toGranted network: Network) -> Bool {
        guard let stack = spec.stack, let record = snapshot.get(StackSettings.self, stack) else { return false }
        return record.grantedNetworks?.contains(network.id) == true && allows(.write, stack: stack)
    }

    /// Refuses a new DNS name that a service of another stack has on a granted network. It would get that service's connections.
    func checkNames(of spec: ServiceSpec, after former: ServiceSpec?, onGranted network: Network) throws(Refusal) {
        func names(_ spec: ServiceSpec?) -> [String] {
            let attachments = (spec?.attachedNetworks ?? []).filter {
                [network.id, network.networkName].contains($0.target)
            }
            return attachments.flatMap { ($0.aliases ?? []) + [spec?.name ?? ""] }.map { $0.lowercased() }
        }
        let added = Set(names(spec)).subtracting(names(former))
        guard !added.isEmpty else { return }
        let taken = snapshot.all(Service.self) { $0.spec.stack != spec.stack }.flatMap { names($0.spec) }
        guard let name = added.intersection(taken).min() else { return }
        throw Refusal(
            .forbidden,
            "Permission denied: a service of another stack has the name \(name) on the network \(network.networkName). "
                + "Give your service another name or alias")
    }
}
