import Dockerfile
import Platform

/// `RUN --mount`.
extension BuildPlanner {
    /// - Parameter agents: how many SSH mounts the instruction has before this one.
    mutating func plan(_ mount: RunMount, in state: StageState, agents: Int) throws(Problem) -> RunAction.Mount {
        let target = mount.target.map { "/" + state.absolute($0).split(byte: "/").joined(separator: "/") }
        guard target != "/" else { throw Problem("the target of RUN --mount cannot be /") }
        let (user, group) = (mount.user ?? 0, mount.group ?? 0)
        switch (mount.kind, target) {
        case (.secret, _):
            guard mount.id == nil || mount.source == nil else {
                throw Problem("a secret has an id or a source, not both")
            }
            guard let id = mount.id ?? mount.source ?? target.map(Self.lastName) else {
                throw Problem("a secret needs an id or a target")
            }
            return .init(
                kind: .secret(
                    id: id, isRequired: mount.isRequired, mode: mount.mode ?? 0o400, user: user, group: group),
                target: target ?? (mount.variable == nil ? "/run/secrets/\(Self.lastName(id))" : ""),
                variable: mount.variable)
        case (.ssh, _):
            return .init(
                kind: .agent(
                    id: mount.id ?? "default", isRequired: mount.isRequired, mode: mount.mode ?? 0o600, user: user,
                    group: group),
                target: target ?? "/run/buildkit/ssh_agent.\(agents)")
        case (_, nil): throw Problem("RUN --mount=type=\(mount.kind.rawValue) has no target")
        case (.cache, let target?):
            guard mount.from == nil, mount.source == nil else {
                throw Problem("RUN --mount=type=cache with from or source is not supported yet")
            }
            let mode = mount.mode ?? 0o755
            // A folder gets its owner and mode when it is created, so other values need another folder.
            let suffix = (mode, user, group) == (0o755, 0, 0) ? "" : "\0\(user):\(group):\(mode)"
            return .init(
                kind: .cache(
                    name: options.cacheScope + (mount.id ?? target) + suffix, isShared: mount.isShared, mode: mode,
                    user: user, group: group),
                target: target, isReadOnly: mount.isReadOnly ?? false)
        case (.tmpfs, let target?):
            return .init(kind: .temporary(bytes: mount.size), target: target, isReadOnly: mount.isReadOnly ?? false)
        case (.bind, let target?):
            return .init(
                kind: .bind(path: mount.source ?? "/"), target: target, isReadOnly: mount.isReadOnly ?? true,
                files: try files(from: mount.from))
        }
    }

    private static func lastName(_ path: String) -> String { String(path.split(byte: "/").last ?? "") }
}
