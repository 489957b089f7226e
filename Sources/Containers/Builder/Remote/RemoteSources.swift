import Engine
import Images
import Platform

/// Files that `ADD` copies from web servers and git repositories, for one step. Each is fetched once, and only if the
/// step needs it.
actor RemoteSources {
    /// One source that was fetched, or found.
    struct Found: Sendable {
        /// Stands for its content.
        var identity: String
        /// The file or the directory on the host; nil if only the identity was asked for.
        var path: String?
    }

    private let folder: StepFolder
    private let content: ContentStore
    private let settings: RegistrySettings
    private let limit: Int64
    private let git: GitSettings
    private var found: [CopyAction.Source: Found] = [:]

    /// - Parameter folder: for what is fetched.
    init(_ node: NodeEngine, in folder: StepFolder) {
        self.folder = folder
        content = node.images.content
        limit = node.images.uploadLimit
        settings = node.configuration.registries
        git = GitSettings(
            loop: node.loop, home: folder.path,
            proxies: ["http": settings.httpProxy, "https": settings.httpsProxy], withoutProxy: settings.withoutProxy)
    }

    /// The sources of a step by what stands for their content. Fetches those of which nothing else tells it.
    func identities(of action: CopyAction) async throws -> [CopyAction.Source: Found] {
        for source in action.sources where found[source] == nil {
            switch source {
            case .download(let url, let checksum?):
                let download = try WebDownload(url, checksum: checksum, settings, limit: limit)
                found[source] = Found(identity: "\(checksum) \(download.name ?? "")")
            case .download(let url, nil): found[source] = try await download(url, nil, named: action.isForDirectory)
            case .repository(let text, _):
                let repository = try GitRepository(text, git)
                found[source] = Found(identity: "\(try await repository.commit()):\(repository.directory)")
            case .paths, .content: break
            }
        }
        return found
    }

    /// The same with their files.
    func files(of action: CopyAction) async throws -> [CopyAction.Source: Found] {
        for (source, known) in try await identities(of: action) where known.path == nil {
            switch source {
            case .download(let url, let checksum):
                found[source] = try await download(url, checksum, named: action.isForDirectory)
            case .repository(let text, _):
                let commit = String(known.identity.cut(byte: ":").before)
                found[source]?.path = try await checkOut(GitRepository(text, git), commit)
            case .paths, .content: break
            }
        }
        return found
    }

    /// - Parameter isNamed: whether the file gets the name that the URL gives it.
    private func download(_ url: String, _ checksum: String?, named isNamed: Bool) async throws -> Found {
        let download = try WebDownload(url, checksum: checksum, settings, limit: limit)
        guard let name = download.name ?? (isNamed ? nil : "file") else {
            throw EngineError(.invalid, "cannot determine filename from url: \(download.address)")
        }
        let place = "\(folder.path)/download-\(Identifier.random())"
        try Files.createDirectories(place)
        let digest = try await download.run(to: "\(place)/\(name)", through: content)
        return Found(identity: "\(digest) \(download.name ?? "")", path: "\(place)/\(name)")
    }

    private func checkOut(_ repository: GitRepository, _ commit: String) async throws -> String {
        let place = "\(folder.path)/git-\(Identifier.random())"
        try await repository.checkOut(commit, into: place)
        // No link in it leads out.
        guard let path = try FileTree(place).hostPath(FileTree.names(repository.directory.utf8)[...]),
            Files.isDirectory(path)
        else {
            throw EngineError(
                .notFound, "\(repository.publicURL) has no directory \(repository.directory.prefix(200)) at \(commit)")
        }
        return path
    }
}
