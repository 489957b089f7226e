internal import Access
internal import HTTP
internal import Model
internal import Platform
internal import Store

/// `/cluster/builders`: builds on workers.
enum BuilderRoutes {
    /// From the manager that was asked to the leader, and from there to the worker.
    private static let hops = 2

    static func register(in leader: inout LeaderRoutes) {
        leader.get("/cluster/builders", .read(.image, .all)) { api, request in
            try .json(builders(in: api.snapshot, for: request.query["stack"] ?? ""))
        }
        leader.post("/cluster/builders/{id}/build", .write(.image, .all, reach: .possible)) { api, request in
            let id = try request.capture("id")
            guard let node = builders(in: api.snapshot, for: "").first(where: { $0.id == id }),
                let client = api.nodeClient?(node.id, node.name)
            else { throw Refusal(.notFound, "the node \(id.prefix(64)) is no worker that can build now") }
            let query = request.target.cut(byte: "?").after ?? ""
            var onward = HTTPRequest(.post, "/build?\(query)", headers: request.headers, body: request.body)
            // The worker trusts managers, and applies the request's `ReachLimit`.
            (onward.headers[AccessToken.callerField], onward.headers["Authorization"]) = (nil, nil)
            return try await HTTPProxy.forward(onward, to: client, maximumHops: hops)
        }
    }

    /// The workers that can build, with the processor type that most nodes have. The order is the same for each build of a stack, so
    /// that it finds its cache.
    static func builders(in snapshot: Snapshot, for stack: String) -> [BuildNode] {
        let nodes = snapshot.all(Node.self) { $0.status.state == .ready && $0.isActive }
        let kinds = Dictionary(grouping: nodes) { $0.description.platform.architecture ?? "" }
        let common = kinds.max { ($0.value.count, $0.key) < ($1.value.count, $1.key) }?.value ?? []
        let workers = common.filter {
            $0.spec.role != .manager && $0.features?.isSuperset(of: [.builds, .images]) == true
        }
        // Generated Dockerfiles give secrets to steps as variables.
        let current = workers.filter { $0.reaches(dispatchLevel: DispatchLevel.secretVariables) }
        let ranked = (current.isEmpty ? workers : current).map { (rank: Digest.sha256(stack + $0.id), node: $0) }.sorted
        {
            $0.rank.lexicographicallyPrecedes($1.rank)
        }
        return ranked.map { BuildNode(id: $0.node.id, name: $0.node.description.hostname) }
    }
}
