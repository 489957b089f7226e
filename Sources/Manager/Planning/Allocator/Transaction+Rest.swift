package import Model
import Platform
import Store

/// Notes addresses that are released in the same transaction, so that the next leader knows of them as well. They are
/// noted first, because the end of a large transaction may be missing if the leader is lost.
extension Transaction {
    /// Takes a service out of the state, with its versions. Its virtual addresses rest.
    package mutating func remove(_ service: Service) throws {
        try rest((service.endpoint.virtualIPs ?? []).map { ($0.networkID, $0.address) })
        delete(Service.self, service.id)
        delete(ServiceLogin.self, service.id)
        for version in snapshot.versions(ofService: service.id) { delete(ServiceVersion.self, version.id) }
    }

    /// Takes a task out of the state. Its addresses rest, if it held them until a moment ago.
    mutating func remove(_ task: ClusterTask) throws {
        if !task.status.state.isTerminal || task.updatedAt + Network.restMemory > now {
            // An IPv6 address rests with the IPv4 address that it goes with.
            try rest((task.networksAttachments ?? []).flatMap { at in at.prefixes.map { (at.network.id, "\($0)") } })
        }
        delete(ClusterTask.self, task.id)
    }

    /// - Parameter addresses: with the ids of their networks.
    mutating func rest(_ addresses: [(networkID: String, address: String)]) throws {
        for id in Set(addresses.map(\.networkID)).sorted() {
            guard var network = get(Network.self, id) else { continue }
            network.rest(addresses.filter { $0.networkID == id }.map(\.address), at: now)
            try put(network)
        }
    }
}
