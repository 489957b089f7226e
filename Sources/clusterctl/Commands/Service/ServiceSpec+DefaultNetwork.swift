import APIClient
import HTTP
import Model
import RouteLabels

/// The network of a service that is deployed without `--network`.
extension ServiceSpec {
    static let defaultNetworkOption = Syntax.Option.flag(
        "no-default-network", "Without --network, do not join the default network")

    /// Puts a new service on the default network, and keeps an existing one there.
    ///
    /// - Returns: a line on how other services reach a new one; nil if there is nothing to say.
    mutating func joinDefaultNetwork(
        _ arguments: Arguments, replacing former: ServiceSpec?, _ session: Session
    ) async throws -> String? {
        guard attachedNetworks.isEmpty, GroupLabels(labels) == nil, GroupLabels(containerLabels) == nil,
            former?.attachedNetworks.isEmpty != true, !arguments.flag("no-default-network"), !hasProtectedRoute
        else { return nil }
        var network = DefaultNetwork(isOn: false)
        do {
            network = try await session.engine.fetch(DefaultNetwork.self, NetworkDefault.path)
        } catch let error as EngineError where error.status == 403 {}
        if let former {
            let kept = former.attachedNetworks.filter { $0.target == network.id }
            if !kept.isEmpty { taskTemplate.networks = kept }
            return nil
        }
        let service = name ?? ""
        guard network.isOn, network.mayJoin == true else {
            return
                "\(service) is on no network, so other services cannot reach it by name. To change that, create one with "
                + "'clusterctl network create NAME', and deploy all of them with '--network NAME'."
        }
        if network.id == nil, !arguments.flag("plan") {
            network = try await session.engine.fetch(
                DefaultNetwork.self, NetworkDefault.path + ["create"], method: .post)
        }
        taskTemplate.networks = network.id.map { [NetworkAttachmentConfig(target: $0)] }
        return
            "\(service) joins the network \(network.name ?? Network.defaultName), where other services reach it by its name."
    }

    private var containerLabels: [String: String]? { taskTemplate.containerSpec?.labels }
}
