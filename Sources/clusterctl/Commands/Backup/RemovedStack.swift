import APIClient
import HTTP
import Model
import Platform
import Stacks

/// `backup restore --stack` for a stack that no longer exists: first its data comes back, and then the stack.
struct RemovedStack {
    let name: String
    let arguments: Arguments
    let session: Session

    /// - Returns: false if no backup has the stack, although one may have its data.
    func restore() async throws -> Bool {
        let path = ["cluster", "stacks", name, "restore"]
        let plan: StackRestore
        do {
            let query: [(String, String?)] = arguments.value("backup").map { [("backup", $0)] } ?? []
            plan = try await session.showing("reading the backup") {
                try await session.engine.fetch(StackRestore.self, path + ["plan"], query: query, method: .post)
            }
        } catch let error as EngineError where error.isNotFound && !arguments.flag("keep-data") {
            session.console.warn(of: [
                "no backup has the services and variables of \(name), so only its data is restored"
            ])
            return false
        }
        guard !arguments.flag("detach") else {
            throw arguments.usage(
                "--detach cannot be used for a removed stack, which starts after its data is restored")
        }
        if let number = plan.failedRelease {
            session.console.warn(of: [
                "\(name) was half deployed by release \(number) when it was saved. Each service comes back as it ran"
            ])
        }
        session.console.warn(
            of: (plan.omitted ?? []).map {
                "\($0) is not restored, because no release with it had succeeded. Deploy the files again to create it"
            })
        session.console.line(
            Terminal.harmless(
                "restore the stack \(name) with \(plan.services.joined(separator: ", ")) and its variables, from the backup \(plan.backupID)"
            ))
        let scope = BackupScope(stack: name, service: nil)
        let keys = plan.hasKeys == true ? StackKeyRestore(stack: name, backupID: plan.backupID) : nil
        if !arguments.flag("keep-data"),
            try await !session.volumeBackups(named: nil, in: arguments.value("backup"), of: scope).isEmpty
                || keys != nil
        {
            try await BackupRestore.run(
                OperationRequest(), at: ["restore"], scope: scope, keys: keys, arguments, in: session)
        }
        guard !arguments.flag("plan") else { return true }
        let progress = try await session.showing("fetching the source and the images") {
            try await session.engine.fetch(
                ReleaseProgress.self, path, query: [("backup", plan.backupID)], method: .post)
        }
        try await ReleaseFollower(Arguments(path: []), session).follow(progress)
        return true
    }
}
