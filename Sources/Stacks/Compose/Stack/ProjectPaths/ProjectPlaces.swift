public import Model
import Platform

/// Decides where the writable paths of a project are in the cluster: in volumes of the stack, or in folders of its nodes.
///
/// All mounts of a path see the same files, also those of a folder above or below it. Data that exists keeps its place.
public struct ProjectPlaces {
    /// What a project has at a path.
    public enum Content: Sendable { case missing, folder, file }

    /// The place of a path and of everything below it.
    private enum Root: Equatable {
        case folder(ProjectPath, onNode: String)
        case volume(ProjectVolume)

        var path: ProjectPath {
            switch self {
            case .folder(let path, _): path
            case .volume(let volume): volume.path
            }
        }

        var volume: ProjectVolume? { if case .volume(let volume) = self { volume } else { nil } }
    }

    /// A mount with a relative path.
    private struct Use {
        let service: Int
        let index: Int
        let mount: Mount
        let path: ProjectPath
        /// What its service mounts at the same target at present.
        let before: Mount?
        /// The place that it has at present, and keeps.
        var kept: Root?
    }

    private let stack: Stack
    private let presentMounts: [Mount]
    private let listed: Set<String>?
    private let isOnNode: Bool
    private let content: (ProjectPath) -> Content
    private var uses: [Use] = []
    private var roots: [Root] = []
    /// The paths that a service may write to, each folder before those in it.
    private let written: [ProjectPath]

    /// - Parameters:
    ///   - present: the services that the stack has now.
    ///   - listed: the names of the volumes on all nodes; nil if they are not known.
    ///   - isOnNode: whether the project is on a node, so that new paths stay folders of the nodes.
    /// - Throws: `ComposeError` for a path that cannot become a volume.
    public init(
        of stack: Stack, present: [ServiceSpec], listed: Set<String>?, isOnNode: Bool,
        content: @escaping (ProjectPath) -> Content
    ) throws(ComposeError) {
        self.stack = stack
        self.listed = listed
        self.isOnNode = isOnNode
        self.content = content
        presentMounts = present.flatMap(\.mounts)
        var found: [Use] = []
        for (number, service) in stack.services.enumerated() {
            let former = present.first { $0.name == service.name }?.mounts
            for (index, mount) in service.spec.mounts.enumerated() where mount.type == .bind {
                guard let path = stack.relativeSources[mount.source ?? ""] else { continue }
                let before = former?.first { $0.target == mount.target }
                found.append(Use(service: number, index: index, mount: mount, path: path, before: before))
            }
        }
        uses = found
        written = Set(found.filter { $0.mount.readOnly != true }.map(\.path)).sorted { $0.absolute < $1.absolute }
        for index in uses.indices where isWritten(uses[index].path) {
            guard let root = presentRoot(of: uses[index]) else { continue }
            uses[index].kept = root
            if !roots.contains(root) { roots.append(root) }
        }
        for path in written {
            if let root = try newRoot(for: path), !roots.contains(root) { roots.append(root) }
        }
    }

    /// The volumes that the stack mounts for its paths.
    public var volumes: [ProjectVolume] {
        let names = Set(uses.compactMap { root(of: $0)?.volume?.name })
        return roots.compactMap(\.volume).filter { names.contains($0.name) }
    }

    /// The paths that are new to their service, and are a part of a volume. Their files arrive only together with those of that volume.
    public func newParts(of volume: ProjectVolume) -> [ProjectPath] {
        let paths = uses.filter { $0.kept == nil && $0.path != volume.path && root(of: $0)?.volume == volume }.map(
            \.path)
        return Set(paths).sorted { $0.absolute < $1.absolute }
    }

    /// Whether a service mounts exactly this path.
    public func isMounted(_ path: ProjectPath) -> Bool { uses.contains { $0.path == path } }

    /// The stack with its mounts changed. Mounts of paths that nobody writes to stay as they are.
    ///
    /// - Throws: `ComposeError` if a read-only folder has no place for a volume in it.
    public func placedStack() throws(ComposeError) -> Stack {
        var result = stack
        for use in uses {
            var mounts = result.services[use.service].spec.mounts
            if let root = root(of: use) {
                mounts[use.index] = mount(use.path, in: root, as: use.mount)
                result.relativeSources[use.path.absolute] = nil
            }
            for inner in try innerMounts(of: use) where !mounts.contains(where: { $0.target == inner.target }) {
                mounts.append(inner)
            }
            result.services[use.service].spec.taskTemplate.containerSpec?.mounts = mounts
        }
        if !volumes.isEmpty { Stack.groupByVolumes(&result.services) }
        return result
    }

    // MARK: Places

    private func isWritten(_ path: ProjectPath) -> Bool { written.contains { path.subpath(in: $0) != nil } }

    private func root(of use: Use) -> Root? { use.kept ?? (isWritten(use.path) ? root(of: use.path) : nil) }

    /// The nearest root at or above the path.
    private func root(of path: ProjectPath) -> Root? {
        roots.filter { path.subpath(in: $0.path) != nil }.max {
            $0.path.absolute.utf8.count < $1.path.absolute.utf8.count
        }
    }

    private func presentRoot(of use: Use) -> Root? {
        guard let before = use.before, let source = before.source else { return nil }
        guard before.type == .bind else {
            return possibleVolumes(for: use.path).first { $0.name == source }.map(Root.volume)
        }
        if isOnNode { return .folder(use.path, onNode: use.path.absolute) }
        return use.path.ends(source) ? .folder(use.path, onNode: source) : nil
    }

    /// Nil if a root above the path has it.
    private func newRoot(for path: ProjectPath) throws(ComposeError) -> Root? {
        let above = root(of: path)
        if let above, above.path == path || above.volume == nil { return nil }
        // A volume outlives its stack. On a node, the folder that is there counts more than such a volume.
        let former = possibleVolumes(for: path).first { $0.presentSeed != nil || $0.exists && !isOnNode }
        if let former { return above.map { former.path.subpath(in: $0.path) == nil } == true ? nil : .volume(former) }
        guard above == nil else { return nil }
        if isOnNode { return .folder(path, onNode: path.absolute) }
        guard let use = uses.first(where: { $0.path == path }) else { return nil }
        guard !use.mount.uses("{{") else { throw error(use, "\(path) has a placeholder. Use a named volume") }
        if content(path) == .missing, path.looksLikeFile || use.mount.bindOptions?.createMountpoint == false {
            throw error(use, "\(path) does not exist. Create it in the project, or use a config or a named volume")
        }
        return .volume(volume(for: path, isFile: content(path) == .file))
    }

    /// The volumes that could have the path, the nearest first.
    private func possibleVolumes(for path: ProjectPath) -> [ProjectVolume] {
        let found = content(path)
        let file = found == .folder ? [] : [volume(for: path, isFile: true)]
        return file + path.withParents.dropFirst(found == .file ? 1 : 0).map { volume(for: $0, isFile: false) }
    }

    private func volume(for path: ProjectPath, isFile: Bool) -> ProjectVolume {
        var volume = ProjectVolume(name: path.volumeName(in: stack.name, isFile: isFile), path: path, isFile: isFile)
        let mounts = presentMounts.filter { $0.volumeName == volume.name }
        // A client that does not know seeds drops them in an update.
        volume.presentSeed = mounts.compactMap { $0.volumeOptions?.seed }.first ?? (mounts.isEmpty ? nil : VolumeSeed())
        volume.exists = listed?.contains(volume.name) ?? !mounts.isEmpty
        return volume
    }

    // MARK: Mounts

    private func mount(_ path: ProjectPath, in root: Root, as original: Mount) -> Mount {
        let subpath = path.subpath(in: root.path) ?? ""
        switch root {
        case .volume(let volume): return volume.mount(subpath, as: original, stack: stack.name)
        case .folder(_, let folder):
            var mount = original
            mount.source = subpath.isEmpty ? folder : "\(folder)/\(subpath)"
            return mount
        }
    }

    /// Further mounts for the paths in a mounted folder that have another place than the folder.
    private func innerMounts(of use: Use) throws(ComposeError) -> [Mount] {
        let outer = root(of: use)
        var shown = [outer]
        var mounts: [Mount] = []
        for path in written {
            guard let subpath = path.subpath(in: use.path), !subpath.isEmpty, let root = root(of: path),
                !shown.contains(root), root.volume != nil || outer?.volume != nil
            else { continue }
            guard use.mount.readOnly != true || content(path) != .missing || content(use.path) == .missing else {
                throw error(
                    use, "it is read-only and lacks \(path), which a service writes to. Create that in the project")
            }
            if root.path == path { shown.append(root) }
            let target = "/" + (use.mount.target.split(byte: "/").map(String.init) + [subpath]).joined(separator: "/")
            mounts.append(mount(path, in: root, as: Mount(type: .bind, target: target, readOnly: use.mount.readOnly)))
        }
        return mounts
    }

    private func error(_ use: Use, _ problem: String) -> ComposeError {
        let service = stack.services[use.service]
        return ComposeError(
            "service \(service.key): the mount at \(use.mount.target): \(problem)",
            at: service.place(of: .mount(use.mount.target)))
    }
}

extension ServiceSpec {
    fileprivate var mounts: [Mount] { taskTemplate.containerSpec?.mounts ?? [] }
}
