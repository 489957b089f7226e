import DockerAPI
import Dockerfile
import Engine
import Glibc
import HTTP
import Images
import Platform

/// The files of a build in a temporary folder, which is removed when the last copy of this value ends.
struct BuildContext: Sendable {
    /// The largest Dockerfile or `.dockerignore`, in bytes.
    static let fileLimit = 2 << 20

    private let folder: StepFolder

    var path: String { folder.path + "/context" }

    init(in scratchDirectory: String) throws {
        folder = try StepFolder(in: scratchDirectory)
        try Files.createDirectories(path)
    }

    /// Unpacks a tar archive while its pieces arrive.
    func unpack<Pieces: AsyncSequence & Sendable>(_ pieces: Pieces) async throws where Pieces.Element == [UInt8] {
        try await ThreadFeed.run(named: "build-context", over: pieces) { next in try unpack(next) }
    }

    /// Unpacks the tar archive that `next` reads. Blocks.
    func unpack(_ next: @escaping () throws -> [UInt8]) throws {
        try RootDirectory(path: path).unpack(into: try ContainerPath("/"), .init(), next)
        // Clients read the answer when all is sent.
        while try !next().isEmpty {}
    }

    /// Makes a numbered folder the content of another, empty context. An archive has no entry for a folder without files.
    func move(folder number: UInt16, to other: BuildContext) async throws {
        try await runOnThread(named: "build") {
            // Only a directory can replace a directory, so a link to the node's files is refused.
            guard rename("\(path)/\(number)", other.path) == 0 || errno == ENOENT else {
                throw EngineError(.invalid, "the build context \(number) is not a directory in the archive")
            }
        }
    }

    /// Reads the Dockerfile, and removes it from the context if it must not be copied. Nil if it does not exist.
    func takeDockerfile(_ name: String) async throws -> [UInt8]? {
        try await runOnThread(named: "build") {
            for spelling in Dockerfile.spellings(of: name) {
                guard let bytes = try RootDirectory(path: path).contents(of: spelling, limit: Self.fileLimit) else {
                    continue
                }
                try removeUnwanted(spelling)
                return bytes
            }
            return nil
        }
    }

    /// Clients always send the Dockerfile and `.dockerignore`. Where that list leaves them out, they are not copied: nor is a Dockerfile
    /// from outside the context, which has a name of its own.
    private func removeUnwanted(_ dockerfile: String) throws {
        let root = try RootDirectory(path: path)
        let bytes = try root.contents(of: ".dockerignore", limit: Self.fileLimit) ?? []
        // Docker's client misreads a list in UTF-16, and has then sent the files that it names.
        _ = try SessionFiles.patterns(bytes)
        // A pattern may be valid for the client only, such as `bin\` on Windows.
        let list = (try? IgnoreList(bytes)) ?? IgnoreList()
        for name in Set([dockerfile, ".dockerignore"]) where list.ignores(name.utf8) || name.hasPrefix(".dockerfile.") {
            let names = FileTree.names(name.utf8)
            guard let last = names.last,
                let parent = try FileTree(path).find(names.dropLast(), O_RDONLY | O_DIRECTORY)
            else { continue }
            _ = unlinkat(parent.rawValue, last, 0)
        }
    }
}
