import Access
package import Dispatcher
import HTTP
import Model
package import Planning
import Platform
import Store

/// `/cluster/proxy` and `/cluster/routes/logs`: the settings of the reverse proxy, and its access log.
struct ProxyRoutes: Sendable {
    let api: ClusterAPI

    static func register(in leader: inout LeaderRoutes) {
        leader.get("/cluster/routes/logs", .read(.service, .byLabels)) { try await RequestLogs($0, $1).response() }
        leader.get("/cluster/proxy", .read(.cluster, .all)) { api, _ in try .json(try await Self(api: api).detail()) }
        leader.post("/cluster/proxy/authority", .admin(.cluster, .all)) { api, _ in
            try await api.update { try LocalAuthority.issue(for: [], in: &$0) }
            return HTTPResponse(.noContent)
        }
        leader.post("/cluster/proxy/update", .admin(.cluster, .all)) { api, request in
            try await Self(api: api).update(try await request.decode(ProxySettings.self))
            return HTTPResponse(.ok)
        }
    }

    private func detail() async throws -> ProxyDetail {
        let (status, snapshot) = (try await api.proxyStatus(), api.snapshot)
        let running = status.plan.nodeIDs.filter { status.reports[$0]?.isRunning == true }
        var detail = ProxyDetail(
            settings: snapshot.proxySettings.shown,
            nodes: running.compactMap { snapshot.read(Node.self, $0, \.description.hostname) }.sorted(),
            localRoot: LocalAuthority.root(in: snapshot))
        detail.floatingNode = status.floatingHolder.flatMap { snapshot.read(Node.self, $0, \.description.hostname) }
        return detail
    }

    /// Another node would take that node's own address away.
    private static func check(floating text: String?, after former: ProxySettings, _ snapshot: Snapshot) throws {
        guard text != former.floatingAddress, let address = text.flatMap({ AddressRange($0) }) else { return }
        let owners = snapshot.all(Node.self) { node in
            ([node.status.address, node.dataPathAddress].compactMap(\.self) + node.visitorAddresses)
                .contains { AddressRange($0) == address }
        }
        guard let owner = owners.first else { return }
        throw Refusal(
            .invalid, "\(address) is an address of the node \(owner.description.hostname). Choose one that no host has")
    }

    private func update(_ changes: ProxySettings) async throws {
        try await api.update { transaction in
            var configuration = transaction.proxyConfiguration
            let former = configuration.settings
            configuration.settings = try former.updated(by: changes)
            guard configuration.settings != former else { return }
            try Self.check(floating: configuration.settings.floatingAddress, after: former, transaction.snapshot)
            try RouteClaims.apply(configuration.settings, after: former, in: &transaction)
            // An account has the contact and the binding that it was created with.
            if (former.email, former.bindingID) != (configuration.settings.email, configuration.settings.bindingID) {
                configuration.account = nil
            }
            try transaction.put(configuration)
            // The change may be what failed orders need.
            for var row in transaction.snapshot.all(SiteCertificate.self, where: { $0.failure != nil }).prefix(
                max(0, Command.writesLimit - transaction.count))
            {
                row.failure = nil
                try transaction.put(row)
            }
        }
    }
}

extension ClusterAPI {
    /// The proxies as of the present state.
    package func proxyStatus() async throws -> ProxyStatus {
        guard let status = try await operations.proxyStatus(asOf: snapshot.revision) else {
            throw HTTPError(.serviceUnavailable, "the cluster's leader has just changed. Try again")
        }
        return status
    }

    /// The state of the proxies, after a short wait for the first report of one that is starting.
    package func reportedProxyStatus() async throws -> ProxyStatus {
        var status = try await proxyStatus()
        try await clock.poll(every: .milliseconds(20), within: .seconds(2)) {
            status = try await proxyStatus()
            return !status.reports.isEmpty || status.plan.nodeIDs.subtracting(status.plan.nodes.absent).isEmpty
        }
        return status
    }
}

extension AccessView {
    /// The IDs of these services; nil without any.
    package func serviceIDs(named references: [String]) throws -> Set<String>? {
        references.isEmpty ? nil : Set(try references.map { try find(Service.self, $0).id })
    }
}
