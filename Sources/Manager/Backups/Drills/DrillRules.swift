import Compose
import ControlAPI
import Discovery
import Model
import Planning
import Platform
import Store

/// Checks what a caller asks for, and writes the drills. Pure.
enum DrillRules {
    /// The drills that one request begins.
    private static let limit = 150

    /// Begins a drill of one stack, or of each that has data in the backup. A stack whose drill is not decided yet keeps that one.
    static func begin(_ request: DrillRequest, in transaction: inout Transaction, newID: () -> String) throws -> [Drill]
    {
        guard request.name == nil else { throw Refusal(.invalid, "a drill has no Name. Its copy is removed") }
        let snapshot = transaction.snapshot
        let backup = try snapshot.completeBackup(request.backupID)
        if let stack = request.stack { try StackBackups(of: stack, in: backup, snapshot).checkHasData() }
        let stacks =
            request.stack.map { [$0] }
            ?? snapshot.stackNames.filter { !StackBackups(of: $0, in: backup, snapshot).isEmpty }
        guard !stacks.isEmpty else { throw Refusal(.invalid, "the backup \(backup.id) has no data of a stack") }
        guard stacks.count <= limit else { throw Refusal(.invalid, "more than \(limit) stacks have data. Name one") }
        return try stacks.map { stack in
            if let open = snapshot.drills.first(where: { $0.stack == stack && $0.keptName == nil && $0.outcome == nil })
            {
                guard request.backupID == nil || backup.id == open.backupID else {
                    throw Refusal(
                        .invalid, "another drill of \(stack) is under way. Wait for it, or cancel it with --cancel")
                }
                return open
            }
            var drill = Drill(id: newID(), of: stack, at: transaction.now)
            drill.backupID = request.backupID == nil ? nil : backup.id
            try transaction.put(drill)
            return drill
        }
    }

    /// Begins the restore of a stack as a second one.
    static func beginCopy(
        _ request: DrillRequest, id: String, in transaction: inout Transaction, features: [any LeaderFeature]
    ) throws -> Drill {
        guard let stack = request.stack, let name = request.name else {
            throw Refusal(.invalid, "the fields Stack and Name are required")
        }
        guard Stack.isName(name), !name.hasPrefix(bytes: DrillName.prefix) else {
            throw Refusal(
                .invalid,
                "'\(name.prefix(80))' cannot be the name of a stack. Use letters, digits, '-' and '_', and do not begin with \(DrillName.prefix)"
            )
        }
        let snapshot = transaction.snapshot
        guard !snapshot.stackNames.contains(where: { $0.lowercased() == name.lowercased() }),
            snapshot.releases(of: name).isEmpty, !snapshot.has(StackSettings.self, name),
            snapshot.keyCount(of: .stack(name)) == 0,
            !snapshot.contains(Drill.self, where: { $0.keptName == name && !$0.hasEnded })
        else { throw Refusal(.invalid, "a stack \(name) exists already. Choose another name") }
        var drill = Drill(id: id, of: stack, at: transaction.now)
        drill.keptName = name
        drill.backupID = try request.backupID.map { try snapshot.completeBackup($0).id }
        // The planner would find the same obstacles a moment later.
        var trial = transaction
        _ = try StackCopy.write(for: drill, in: &trial, features: features)
        try transaction.put(drill)
        return drill
    }

    /// Ends a drill that is not decided yet. Its copy is removed.
    static func cancel(_ id: String, in transaction: inout Transaction) throws {
        guard var drill = transaction.get(Drill.self, id) else {
            throw Refusal(.notFound, "there is no drill \(id.prefix(40))")
        }
        guard drill.outcome == nil else { return }
        drill.decide(.cancelled, at: transaction.now)
        try transaction.put(drill)
    }
}
