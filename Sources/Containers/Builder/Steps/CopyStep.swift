import CLinux
import DockerAPI
import Engine
import Glibc
import Images
import Platform

/// Runs `COPY` and `ADD`. Each call needs a thread of its own, whose mounts end with it.
struct CopyStep: Sendable {
    let action: CopyAction
    /// The folder of what the client has sent.
    let context: String
    /// For what is mounted.
    let folder: StepFolder
    /// The layers of stages and images among the sources; nil for one without layers.
    let sources: [BuildGraph.Files: LayerDirectories?]
    /// Sources from web servers and git repositories.
    let remote: [CopyAction.Source: RemoteSources.Found]
    /// The layers that it copies into.
    let base: LayerDirectories?

    private typealias Owner = (user: UInt32, group: UInt32)

    /// A digest of the files of each source. The text of a here-document is part of the action.
    func digests() throws -> [String] {
        try ThreadIsolation.unshareMounts()
        let roots = try mountSources()
        return try action.sources.map { source in
            switch source {
            case .paths(let files, let text):
                let tree = try FileTree(roots[files] ?? context)
                let found = try find(text, in: tree)
                var digest = FileDigest(found.selection, ignoresOwners: files == .context)
                for path in found.paths { try digest.add(path, in: tree) }
                return digest.finish()
            case .content: return ""
            case .download, .repository: return try fetched(source).identity
            }
        }
    }

    /// Copies, and makes a layer of it.
    func run(storingIn content: ContentStore, limit: Int64) throws -> ImageStore.StepLayer? {
        try ThreadIsolation.unshareMounts()
        let roots = try mountSources()
        let root = TemporaryRoot(action.isLinked ? nil : base, in: folder.path + "/target")
        try root.mount()
        let owner = try action.owner.map(self.owner)
        for source in action.sources {
            switch source {
            case .paths(let files, let text):
                try copy(text, from: try FileTree(roots[files] ?? context), to: root.path, owner, files == .context)
            case .content(let name, let text):
                let merge = TreeMerge(into: try FileTree(root.path), .init(owner: owner, mode: action.mode))
                try merge.write(Array(text.utf8), to: try destination(of: FileTree.names(name.utf8), in: root.path))
            case .download: try copyRemote(source, to: root.path, owner, without: [])
            case .repository(_, let keepsGitFolder):
                try copyRemote(source, to: root.path, owner, without: keepsGitFolder ? [] : [".git", "**/.git"])
            }
        }
        // The directory that a linked layer is for belongs to the layers below.
        let hidden = action.isLinked ? (owner == nil ? target : target.dropLast()) : []
        return try content.storeLayer(
            root.upper, over: root.layers, without: hidden, limit: limit, subject: "the layer")
    }

    private var target: [FileTree.Name] { FileTree.names(action.target.utf8) }

    private func find(_ text: String, in tree: borrowing FileTree) throws -> SourceFiles {
        try SourceFiles(text, in: tree, keepsParents: action.keepsParents, excluded: try excluding([]))
    }

    private func excluding(_ more: [String]) throws -> IgnoreList {
        // The space keeps a pattern that begins with `#` from being a comment.
        do { return try IgnoreList((action.excluded + more).flatMap { " \($0)\n".utf8 }) } catch {
            throw EngineError(.invalid, "invalid pattern in --exclude")
        }
    }

    /// Where a file is copied to: into the target if that is a directory, and otherwise to the target itself.
    ///
    /// - Parameter count: of the files that its source matches.
    private func destination(of file: [FileTree.Name], in root: String, count: Int = 1) throws -> [FileTree.Name] {
        if action.isForDirectory { return target + file.suffix(1) }
        if try FileTree(root).isDirectory(target[...]) { return target + file.suffix(1) }
        // BuildKit writes each file over the one before it.
        guard count == 1, action.sources.count == 1 else {
            let shown = action.target.prefix(200)
            throw EngineError(
                .invalid, "several files cannot be copied to the file \(shown). For a directory, write \(shown)/")
        }
        return target
    }

    private func mountSources() throws -> [BuildGraph.Files: String] {
        var roots: [BuildGraph.Files: String] = [:]
        for (number, (files, layers)) in sources.enumerated() {
            let root = TemporaryRoot(layers, in: "\(folder.path)/source-\(number)")
            try root.mount()
            roots[files] = root.path
        }
        return roots
    }

    // MARK: Copying

    private func fetched(_ source: CopyAction.Source) throws -> RemoteSources.Found {
        guard let found = remote[source] else { throw EngineError(.notFound, "\(source) was not fetched") }
        return found
    }

    /// A file under the name that its URL gives it, or the files of a directory. An archive stays one.
    private func copyRemote(
        _ source: CopyAction.Source, to root: String, _ owner: Owner?, without names: [String]
    ) throws {
        guard let path = try fetched(source).path else { throw EngineError(.notFound, "\(source) was not fetched") }
        let selection = FileSelection(excluded: try excluding(names))
        let merge = TreeMerge(
            into: try FileTree(root), .init(owner: owner ?? (0, 0), mode: action.mode, selection: selection))
        let file = try Files.open(path, O_RDONLY)
        let place = Files.isDirectory(path) ? target : try destination(of: FileTree.names(path.utf8), in: root)
        try merge.copy(file.rawValue, to: place)
    }

    private func copy(
        _ text: String, from tree: consuming FileTree, to root: String, _ owner: Owner?, _ isContext: Bool
    ) throws {
        let found = try find(text, in: tree)
        let merge = TreeMerge(
            into: try FileTree(root),
            .init(owner: owner ?? (isContext ? (0, 0) : nil), mode: action.mode, selection: found.selection))
        for path in found.paths {
            let source = try tree.open(path[...], O_RDONLY | O_NONBLOCK)
            var status = stat()
            try checked(fstat(source.rawValue, &status), "fstat")
            let isFile = status.st_mode & S_IFMT == S_IFREG
            guard isFile || status.st_mode & S_IFMT == S_IFDIR else {
                throw EngineError(.invalid, "\(text.prefix(200)) is neither a file nor a directory")
            }
            if isFile, action.unpacks, isContext, let archive = try tree.hostPath(path[...]),
                ArchiveFile.isArchive(archive)
            {
                try unpack(archive, root, owner)
                continue
            }
            let place = isFile ? try destination(of: path, in: root, count: found.paths.count) : target
            try merge.copy(source.rawValue, to: place)
        }
    }

    /// Unpacked beside the target first, so that its links are followed as those of other copies are.
    private func unpack(_ archive: String, _ root: String, _ owner: Owner?) throws {
        let path = "\(folder.path)/archive-\(Identifier.random())"
        try Files.createDirectories(path)
        let file = try Files.open(archive, O_RDONLY)
        let number = file.rawValue
        try RootDirectory(path: path).unpack(into: try ContainerPath("/"), .init()) {
            try Files.read(number, upTo: 1 << 20, archive)
        }
        let merge = TreeMerge(into: try FileTree(root), .init(owner: owner))
        let unpacked = try Files.open(path, O_RDONLY | O_DIRECTORY)
        try merge.copy(unpacked.rawValue, to: target)
        _ = consume file
        try removeTree(path)
    }

    /// `user[:group]` by the files that are copied into. A user alone is also the group.
    private func owner(_ text: String) throws -> Owner {
        let parts = text.split(byte: ":", maxSplits: 1, omittingEmptySubsequences: false)
        if let user = UInt32(parts[0]), let group = parts.count == 2 ? UInt32(parts[1]) : user { return (user, group) }
        let root = TemporaryRoot(base, in: folder.path + "/users")
        try root.mount()
        let found = try root.owner(text)
        return (found.user, parts.count == 2 ? found.group : found.user)
    }
}
