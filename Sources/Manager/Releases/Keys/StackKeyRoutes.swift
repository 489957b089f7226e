import Access
import Backups
import ControlAPI
import Discovery
import HTTP
import Model
import Planning
import Platform
import Store

/// Counts, restores and deletes the keys of a stack. Whoever may deploy the stack may do that, because its tasks can change these keys too.
struct StackKeyRoutes {
    private let api: ClusterAPI
    private let request: HTTPRequest
    private let stack: String
    private let view: AccessView

    static func register(in leader: inout LeaderRoutes) {
        let write = RouteRights.write(.service, .byLabels, reach: .never)
        leader.get("/cluster/stacks/{name}/keys", write.unaudited) { api, request in
            let routes = try Self(api, request)
            return try .json(["Keys": routes.view.snapshot.keyCount(of: .stack(routes.stack))])
        }
        leader.delete("/cluster/stacks/{name}/keys", write) { try await Self($0, $1).remove() }
        leader.post("/cluster/stacks/{name}/keys/restore", write) { try await Self($0, $1).restore() }
    }

    init(_ api: ClusterAPI, _ request: HTTPRequest) throws {
        self.api = api
        self.request = request
        stack = try request.capture("name")
        guard KeyOwner(stack: stack, service: "") != nil else {
            throw Refusal(.invalid, "invalid stack name '\(stack.prefix(80))'")
        }
        view = try api.view(for: request)
        try view.checkOwner(of: stack)
        // Without a record, nothing says that keys below this name are the caller's.
        let record = view.snapshot.get(StackSettings.self, stack)
        let labels = record?.accessLabels(in: view.snapshot) ?? [StackLabel.name: stack]
        if view.snapshot.services(of: stack).isEmpty, view.snapshot.keyCount(of: .stack(stack)) > 0 {
            try view.check(.write, .service, with: labels)
        }
    }

    /// Deletes the keys of a preview whose services are gone. Does nothing for other stacks.
    static func removeKeys(ofPreview stack: String, _ api: ClusterAPI, _ request: HTTPRequest) async throws {
        let snapshot = api.snapshot
        guard snapshot.get(StackSettings.self, stack)?.preview != nil, snapshot.services(of: stack).isEmpty,
            snapshot.keyCount(of: .stack(stack)) > 0
        else { return }
        _ = try await Self(api, request).remove()
    }

    private func remove() async throws -> HTTPResponse {
        guard view.snapshot.services(of: stack).isEmpty else {
            throw Refusal(.invalid, "the stack \(stack) has services. Remove them before its keys")
        }
        try await KeyTransfer.removeKeys(below: KeyOwner.stack(stack).prefix, through: api.proposer)
        try await api.update { transaction in
            guard transaction.get(StackSettings.self, stack)?.keptForVolumes != nil else { return }
            try transaction.retire(stack: stack)
        }
        return HTTPResponse(.noContent)
    }

    /// Restores the keys from the query's `backup`, or from the newest one. With `plan`, it only counts the changes.
    private func restore() async throws -> HTTPResponse {
        let backup = try view.snapshot.completeBackup(request.query["backup"], for: stack)
        let saved = try await api.feature(BackupFeature.self).archive(in: view.snapshot).state(of: backup)
        // An earlier stack of this name may have had another owner.
        guard view.mayRestore(stack, from: saved) else {
            throw Refusal(.notFound, "the backup \(backup.id) has no stack \(stack). Choose another one with --backup")
        }
        let transfer = StackKeys.transfer(from: stack, in: saved, to: stack, in: api.snapshot)
        if !request.query.flag("plan") {
            try await transfer.apply(to: api.store, through: api.proposer)
            try await reserveName(for: saved.get(StackSettings.self, stack))
        }
        return try .json(KeyRestore(backupID: backup.id, written: transfer.written, deleted: transfer.deleted))
    }

    /// The keys of a removed stack are restored before its services. No other team may take its name in between.
    private func reserveName(for saved: StackSettings?) async throws {
        guard let saved else { return }
        try await api.update { transaction in
            guard transaction.snapshot.services(of: stack).isEmpty,
                transaction.get(StackSettings.self, stack)?.isBlank != false
            else { return }
            var record = transaction.get(StackSettings.self, stack) ?? StackSettings(of: stack, at: transaction.now)
            record.owner = saved.owner
            record.labels = saved.labels
            record.claimant = saved.claimant
            record.keptForVolumes = []
            try transaction.put(record)
        }
    }
}

extension AccessView {
    /// Whether the state in a backup has the stack, and the caller may change it as it was then.
    func mayRestore(_ stack: String, from saved: Snapshot) -> Bool {
        let services = saved.services(of: stack)
        return !services.isEmpty && services.allSatisfy { allows(.write, $0) }
            && saved.get(StackSettings.self, stack).map { $0.isBlank || allows(.write, $0) } != false
    }
}
