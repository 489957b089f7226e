import Engine
import GRPC
import Glibc
import Images
import Platform

/// The result of a build without an image: files in a folder (`--output type=local`) or in an archive (`type=tar`).
struct FileOutput: Sendable {
    private static let method = "/moby.filesync.v1.FileSend/DiffCopy"

    let isArchive: Bool
    let session: BuildSession
    let scratchDirectory: String

    /// Call it within `ImageStore.receiving`.
    func send(_ result: BuildBase, from images: ImageStore, _ cache: BuildCache) async throws {
        guard session.supports(Self.method) else { throw EngineError(.invalid, "the client does not accept files") }
        let (lower, scratchDirectory) = (try await images.mountable(result.layers(in: images, cache)), scratchDirectory)
        let folder = try await runOnThread(named: "build-output") { try StepFolder(in: scratchDirectory) }
        let call = try session.client.begin(
            Self.method, metadata: [HeaderField("buildkit-attachable-exporter-id", "0")])
        if isArchive {
            let pieces = ThreadedPieces(named: "build-output") { put in
                try ThreadIsolation.unshareMounts()
                let root = TemporaryRoot(lower, in: folder.path)
                try root.mount()
                try RootDirectory(path: root.path).archiveContent(put)
            }
            for try await piece in pieces { try await call.send(BytesMessage.encode(piece)) }
            try await call.endSending()
            while try await call.receive() != nil {}
        } else {
            // A copy, because what a thread has mounted ends with it.
            let files = folder.path + "/files"
            try await runOnThread(named: "build-output") {
                try ThreadIsolation.unshareMounts()
                let root = TemporaryRoot(lower, in: folder.path + "/root")
                try root.mount()
                try Files.createDirectories(files)
                let source = try Files.open(root.path, O_RDONLY | O_DIRECTORY)
                try TreeMerge(into: try FileTree(files), .init()).copy(source.rawValue, to: [])
            }
            try await FileSender(path: files, call: call).run()
            try await call.endSending()
            while try await call.receive() != nil {}
        }
        withExtendedLifetime(folder) {}
    }
}
