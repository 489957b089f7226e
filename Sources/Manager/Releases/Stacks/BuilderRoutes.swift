import Access
import ControlAPI
import HTTP
import Model
import Planning
import Platform
import Scheduler
import Store

/// `/cluster/builders`: builds on workers.
enum BuilderRoutes {
    /// From the manager that was asked to the leader, and from there to the worker.
    private static let hops = 2

    static func register(in leader: inout LeaderRoutes) {
        leader.get("/cluster/builders", .read(.image, .all)) { api, request in
            let (snapshot, stack) = (api.snapshot, request.query["stack"] ?? "")
            let placements = try request.query.values(of: "placement").map {
                try HTTPJSON.decode(Placement.self, from: Array($0.utf8))
            }
            let lost = request.query["avoid"]
            guard !placements.isEmpty, snapshot.hasSeveralArchitectures else {
                return try .json(builders(in: snapshot, for: stack).filter { $0.id != lost })
            }
            let found = builders(in: snapshot, for: stack, placements: placements, avoiding: lost)
            try checkNoDataIsLeftOut(by: found, of: stack, try api.view(for: request))
            return try .json(found)
        }
        leader.post("/cluster/builders/{id}/build", .write(.image, .all, reach: .possible)) { api, request in
            let (id, snapshot) = (try request.capture("id"), api.snapshot)
            guard let node = snapshot.get(Node.self, id), node.status.state == .ready, node.has(.imageSharing),
                node.spec.role != .manager || snapshot.hasSeveralArchitectures,
                let client = api.nodeClient?(node.id, node.description.hostname)
            else { throw Refusal(.notFound, "the node \(id.prefix(64)) is not a worker that can build now") }
            let query = request.target.cut(byte: "?").after ?? ""
            var onward = HTTPRequest(.post, "/build?\(query)", headers: request.headers, body: request.body)
            // The worker trusts managers, and applies the request's `ReachLimit`.
            (onward.headers[AccessToken.callerField], onward.headers["Authorization"]) = (nil, nil)
            return try await HTTPProxy.forward(onward, to: client, maximumHops: hops)
        }
    }

    /// The workers that can build, with the architecture that most nodes have.
    static func builders(in snapshot: Snapshot, for stack: String) -> [BuildNode] {
        let kinds = Dictionary(grouping: snapshot.all(Node.self, where: \.takesBuilds), by: \.architecture)
        let common = kinds.max { ($0.value.count, $0.key) < ($1.value.count, $1.key) }?.value ?? []
        return ranked(common.filter { $0.spec.role != .manager }, for: stack).map {
            BuildNode(id: $0.id, name: $0.description.hostname)
        }
    }

    /// One node for each architecture that services with these placements may run on, also after a drain. Managers
    /// that are drained are meant to run nothing. A manager builds only where no worker is ready.
    ///
    /// - Parameter lost: the ID of a node that is chosen only if no other of its role can build.
    static func builders(
        in snapshot: Snapshot, for stack: String, placements: [Placement], avoiding lost: String? = nil
    ) -> [BuildNode] {
        let kinds = Dictionary(grouping: snapshot.all(Node.self) { !$0.status.hasLeft }, by: \.architecture)
        let rules = placements.map { (platforms: $0.platforms, constraints: try? ConstraintSet($0.constraints)) }
        let wanted = kinds.sorted { $0.key < $1.key }.compactMap { architecture, nodes -> BuildNode? in
            let host = nodes.first { node in
                let traits = NodeTraits(node)
                return (node.spec.availability != .drain || node.spec.role != .manager)
                    && rules.contains {
                        traits.supports($0.platforms) && $0.constraints?.isSatisfied(by: traits) == true
                    }
            }
            guard let host else { return nil }
            let able = ranked(nodes.filter { $0.status.state == .ready }, for: stack)
            let workers = able.filter { $0.spec.role != .manager }
            let choices = workers.isEmpty ? able : workers.filter(\.isActive) + workers
            let node = choices.first { $0.id != lost } ?? choices.first ?? host
            var builder = BuildNode(id: node.id, name: node.description.hostname, architecture: architecture)
            builder.isUnavailable = able.isEmpty ? true : nil
            return builder
        }
        return wanted.isEmpty ? builders(in: snapshot, for: stack) : wanted
    }

    /// A release without an architecture would take a built service away from its volume there.
    static func checkNoDataIsLeftOut(by builders: [BuildNode], of stack: String, _ view: AccessView) throws {
        let (missing, snapshot) = (builders.filter { $0.isUnavailable == true }.map(\.architecture), view.snapshot)
        guard !missing.isEmpty else { return }
        let built = view.all(Service.self).filter {
            $0.spec.stack == stack && $0.spec.labels?[Label.built.name] != nil
        }
        for task in built.flatMap({ snapshot.tasks(ofService: $0.id) }) where task.desiredState <= .running {
            guard snapshot.isBound(task), let node = snapshot.get(Node.self, task.nodeID ?? ""),
                missing.contains(node.architecture)
            else { continue }
            throw HTTPError(
                .conflict,
                "\(task.serviceName) has its data on \(node.description.hostname), and no node that can build for "
                    + "\(node.architecture) is up. Nothing was changed. Bring one back, and try again")
        }
    }

    /// The order is the same for each build of a stack, so that it finds its cache.
    private static func ranked(_ nodes: [Node], for stack: String) -> [Node] {
        nodes.filter { $0.has(.imageSharing) }.map { (rank: Digest.sha256(stack + $0.id), node: $0) }
            .sorted { $0.rank.lexicographicallyPrecedes($1.rank) }.map(\.node)
    }
}

extension Node {
    fileprivate var takesBuilds: Bool { status.state == .ready && isActive }
}
