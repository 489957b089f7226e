import Engine
import Glibc
import Images
import Platform

extension ImageBuilder {
    /// Fills a context from a git repository or a web server: `docker build https://git.example/app.git#main:docs`. A file from a web
    /// server is an archive, or else the Dockerfile.
    func fetch(_ address: String, into context: BuildContext) async throws {
        let folder = try await runOnThread(named: "build") { try StepFolder(in: scratchDirectory) }
        let isRepository = CopySourceKind.isRepository(address)
        let source: CopyAction.Source =
            isRepository ? .repository(address, keepsGitFolder: false) : .download(address, checksum: nil)
        let sources = RemoteSources(node, in: folder)
        guard let path = try await sources.files(of: CopyAction(sources: [source], target: "/file"))[source]?.path
        else {
            throw EngineError(.notFound, "\(address.prefix(200)) has no files")
        }
        try await runOnThread(named: "build") {
            // The folder is removed with its last reference.
            defer { withExtendedLifetime(folder) {} }
            if isRepository {
                if Files.exists(path + "/.git") { try removeTree(path + "/.git") }
                try Files.rename(path, to: context.path)
            } else if ArchiveFile.isArchive(path) {
                let file = try Files.open(path, O_RDONLY)
                try context.unpack { try Files.read(file.rawValue, upTo: 1 << 20, path) }
            } else {
                try Files.rename(path, to: context.path + "/Dockerfile")
            }
        }
    }
}
