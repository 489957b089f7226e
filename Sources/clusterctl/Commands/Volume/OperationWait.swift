import APIClient
import HTTP
import Model
import Platform

/// Follows operations on volumes to their end, and shows their progress.
enum OperationWait {
    private static let interval: Duration = .milliseconds(200)
    /// How long the nodes get to clean up, so that a following command finds the volumes as they stay.
    private static let cleanUp: Duration = .seconds(10)

    static let nodeOption = Syntax.Option.value(
        "node", "NODE", "The node that has the volume, if several have one of that name")

    static func run(_ begun: [OperationSummary], in session: Session) async throws {
        guard !begun.isEmpty else { return }
        let progress = session.console.progress()
        var (open, failures, ends) = (begun, [String](), [String: Duration]())
        var restored: [String] = []
        try await session.wait(every: interval, pausesFirst: true) {
            let all: [OperationSummary]
            do { all = try await list(in: session) } catch  where (error as? EngineError)?.isTransient != true {
                progress?.clear()
                session.console.warn(of: [
                    "this command cannot follow the operation any more, but the nodes continue it"
                ])
                throw error
            }
            open = open.compactMap { first in
                guard var operation = all.first(where: { $0.id == first.id }) else { return nil }
                operation.slots = first.slots
                operation.volumes = first.volumes
                guard operation.phase.isOver else { return operation }
                let end = ends[operation.id, default: session.time.monotonic]
                ends[operation.id] = end
                let isCleaning =
                    !operation.isSettled && operation.kind != "promotion" && session.time.monotonic - end < cleanUp
                if isCleaning { return operation }
                progress?.clear()
                if operation.phase == .done {
                    session.console.line(operation.outcome)
                    if operation.kind == "recovery" { restored += operation.volumes }
                } else {
                    failures.append(operation.outcome)
                }
                return nil
            }
            progress?.show(open.map(\.progress))
            return open.isEmpty
        } onTransientError: {
            progress?.show(["no manager responds. The nodes continue the operation"])
        }
        progress?.clear()
        guard !failures.isEmpty else { return }
        let hint =
            "The data is now from different times: \(restored.joined(separator: ", ")) from the backup, the rest as it was. "
            + "Repeat the command, or run 'clusterctl backup undo'."
        throw Failure(failures.joined(separator: "\n"), hint: restored.isEmpty ? nil : hint)
    }

    /// Ends the operations of a kind on a volume, and returns them.
    static func cancel(_ kind: String, of volume: String, in session: Session) async throws -> [OperationSummary] {
        let open = try await list(in: session).filter {
            $0.kind == kind && !$0.phase.isOver && $0.volumes.contains(volume)
        }
        for operation in open {
            try await session.engine.call(.delete, ["cluster", "volume-operations", operation.id])
        }
        return open
    }

    static func list(in session: Session) async throws -> [OperationSummary] {
        try await session.engine.fetch([OperationSummary].self, ["cluster", "volume-operations"])
    }
}

extension OperationSummary {
    private var subject: String { volumes.joined(separator: ", ") }
    private var tasks: String { slots.joined(separator: ", ") }

    /// What will happen, for a plan or a question.
    var plan: String {
        switch kind {
        case "move":
            let bytes = size.map(ByteSize.decimal) ?? "size not counted yet"
            return "move \(subject) (\(bytes)) from \(source) to \(target)" + (slots.isEmpty ? "" : ", with \(tasks)")
        case "conversion":
            return "convert \(subject) on \(target)"
                + (slots.isEmpty ? "" : ". \(tasks) stops while the files are copied")
        case "promotion":
            let age = age.map { ", which is \(DurationText.human(.seconds($0)).firstLowercased) old" } ?? ""
            return "use the copy of \(subject) on \(target)\(age)" + (slots.isEmpty ? "" : ", and start \(tasks) there")
        case "recovery" where source != target:
            return "restore \(subject) on \(target)" + (slots.isEmpty ? "" : ", and start \(tasks) there")
        case "undo" where source != target:
            return "bring \(subject) back from \(source) to \(target)"
                + (slots.isEmpty ? "" : ", and start \(tasks) there")
        default: return "replace the data of \(subject) on \(target)" + (slots.isEmpty ? "" : ", and restart \(tasks)")
        }
    }

    var progress: String {
        // Holes and later passes count too.
        let total = size.flatMap { $0 >= received ?? 0 ? " of \(ByteSize.decimal($0))" : nil } ?? ""
        let bytes = received.map { ByteSize.decimal($0) + total } ?? "preparing"
        let state =
            switch phase {
            case .waiting: kind == "promotion" ? "waiting for the lease of \(source) to expire" : "waiting for its turn"
            case .copying where kind == "undo": "looking for the previous data"
            case .copying: "copying to \(target), \(bytes)"
            case .stopping: "stopping \(tasks)"
            case .finishing where kind == "conversion": "copying the files"
            case .finishing: kind == "move" ? "copying the last changes" : "replacing the data"
            case .done, .failed: "cleaning up"
            }
        return "\(subject): \(state)"
    }

    var outcome: String {
        if let error {
            return Terminal.harmless("the \(kind == "recovery" ? "restore" : kind) of \(subject) has failed: \(error)")
                + (kind == "move" ? "\nThe data stays on \(source)." : "")
        }
        return switch kind {
        case "move":
            "\(subject) moved to \(target). The old copy on \(source) is set aside. 'clusterctl volume ls --cluster' shows its "
                + "new name, and 'clusterctl volume rm --node \(source) NAME' removes it"
        case "conversion":
            "\(subject) has the driver \(VolumeSettings.driver) now. The plain copy is set aside. 'clusterctl volume ls --cluster' "
                + "shows its new name, and 'clusterctl volume rm --node \(source) NAME' removes it"
        case "promotion": "\(subject) promoted on \(target)"
        case "recovery":
            "\(subject) restored on \(target)"
                + (source == target ? ". Its previous data is kept, and 'clusterctl backup undo' restores it" : "")
        case "undo":
            "the restore of \(subject) on \(source) is undone. The restored data is set aside, or kept as a snapshot"
        default: "\(subject) is restored. Its state before that is kept as a snapshot"
        }
    }
}

extension Arguments {
    /// The query that `OperationWait.nodeOption` stands for.
    var nodeQuery: [(String, String?)] { value("node").map { [("node", $0)] } ?? [] }

    /// Asks before data is replaced, unless `--yes` is given.
    func confirm(_ question: String, in session: Session) async throws {
        guard !flag("yes") else { return }
        guard session.input.isTerminal else { throw Failure("\(question) Confirm it with --yes") }
        guard try await session.agrees(to: question) else { throw Failure("nothing was changed") }
    }
}
