import HTTP
import Store

/// `PUT /v1/txn`.
struct TransactionRoutes {
    enum Limits {
        /// How often a transaction is planned anew because others changed what it depends on.
        static let attempts = 10
    }

    let cluster: any DiscoveryCluster

    static func request(_ request: HTTPRequest) async throws -> (body: [UInt8], TransactionRequest) {
        let body: [UInt8]
        do {
            body = try await request.body.collect(upTo: TransactionRequest.Limits.bodyBytes)
        } catch let error as HTTPError where error.status == .contentTooLarge {
            throw HTTPError(
                .contentTooLarge,
                "Request body too large, max size: \(TransactionRequest.Limits.bodyBytes) bytes")
        }
        return (body, try TransactionRequest(parsing: body))
    }

    /// On the leader.
    nonisolated(nonsending) func run(_ request: TransactionRequest) async throws -> DiscoveryAnswer {
        guard request.catalog.isEmpty else { return try await runWithCatalog(request) }
        let (revision, output) = try await cluster.propose(TransactionCommand.command(request.operations))
        return try Self.answer(try TransactionResult(decoding: output), revision)
    }

    /// Where nothing is written, the state answers as it is.
    static func read(_ request: TransactionRequest, from snapshot: Snapshot) throws -> DiscoveryAnswer {
        var run = TransactionRun(
            KeyValueTransaction(keys: snapshot.part(KeyValueState.self), revision: snapshot.revision),
            snapshot.part(SessionState.self))
        run.run(request.operations)
        return try answer(run.result, snapshot.revision)
    }

    private static func answer(_ result: TransactionResult, _ revision: UInt64) throws -> DiscoveryAnswer {
        DiscoveryAnswer(
            status: result.failures.isEmpty ? .ok : .conflict, index: revision, body: try result.json())
    }
}

/// Transactions that concern the catalog.
extension TransactionRoutes {
    /// Plans the transaction on the leader's catalog. The state takes the plan only if the entries that it depends on
    /// are still the same.
    private nonisolated(nonsending) func runWithCatalog(_ request: TransactionRequest) async throws -> DiscoveryAnswer {
        guard let api = cluster.catalog else {
            throw HTTPError(.badRequest, "there is no catalog here: only KV operations are supported")
        }
        if request.isReadOnly { try await cluster.confirmLeadership() }
        for _ in 0..<Limits.attempts {
            let snapshot = cluster.store.snapshot
            try await api.keeper.reach(revision: snapshot.revision)
            var plan = CatalogTransaction(snapshot, api.keeper.current)
            plan.run(request.catalog)
            guard plan.failures.isEmpty, !request.isReadOnly else {
                var keys = TransactionRun(
                    KeyValueTransaction(keys: snapshot.part(KeyValueState.self), revision: snapshot.revision),
                    snapshot.part(SessionState.self))
                keys.run(request.operations)
                return try answer(request, keys.result, keys.counts, plan.failures, snapshot.revision, api)
            }
            let (revision, output) = try await cluster.propose(
                CatalogTransactionCommand.command(request.operations, plan))
            switch try CatalogTransactionCommand.Outcome(decoding: output) {
            case .result(let result, let counts):
                try await api.keeper.reach(revision: revision)
                return try answer(request, result, counts, [], revision, api)
            case .changed: continue
            case .refused(let message): throw HTTPError(.badRequest, message)
            }
        }
        throw HTTPError(.internalServerError, "the same catalog entries keep changing concurrently. Try again")
    }

    /// Results and errors in the order of the operations.
    private func answer(
        _ request: TransactionRequest, _ keys: TransactionResult, _ counts: [Int],
        _ catalogFailures: [TransactionResult.Failure], _ revision: UInt64, _ api: CatalogAPI
    ) throws -> DiscoveryAnswer {
        let failures =
            (catalogFailures
            + keys.failures.map { .init(operation: request.places[$0.operation], what: $0.what) })
            .sorted { $0.operation < $1.operation }
        guard failures.isEmpty else {
            var result = TransactionResult()
            result.failures = failures
            return DiscoveryAnswer(status: .conflict, index: revision, body: try result.json())
        }
        let (catalog, shapes) = (api.keeper.current, CatalogJSON(datacenter: api.datacenter))
        var pieces: [(place: Int, json: [UInt8])] = []
        for operation in request.catalog where !operation.verb.isRemoval {
            var json = JSONWriter()
            shapes.writeResult(of: operation.record, in: catalog, to: &json)
            pieces.append((operation.place, json.bytes))
        }
        var entries = keys.entries[...]
        for (place, count) in zip(request.places, counts) {
            for entry in entries.prefix(count) {
                var json = EntryJSON()
                json.appendResult(try KeyVersion(row: entry))
                pieces.append((place, Array(json.finished.dropFirst().dropLast())))
            }
            entries = entries.dropFirst(count)
        }
        let results = pieces.filter { !$0.json.isEmpty }.enumerated()
            .sorted { ($0.element.place, $0.offset) < ($1.element.place, $1.offset) }.map(\.element.json)
        let body =
            Array("{\"Results\":[".utf8) + results.joined(separator: Array(",".utf8)) + Array("],\"Errors\":null}".utf8)
        return DiscoveryAnswer(index: revision, body: body)
    }
}
