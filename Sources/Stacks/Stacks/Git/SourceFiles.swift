import APIClient
import Glibc
import HTTP
import Model
import Platform

/// A manager's copies of the sources of stacks: the encrypted `StackSource` of each kept release, and a pack of each commit that runs.
///
/// They are too large for Raft. The leader sends a new source to the managers that are up, and each fetches what it lacks. A file has
/// the name of its digest or its commit, and never changes.
package struct SourceFiles: Sendable {
    private static let pieceBytes = 256 << 10

    package let folder: String

    /// Whether a text is the name of such a file.
    package static func isName(_ text: String) -> Bool {
        [40, 64].contains(text.utf8.count) && text.utf8.allSatisfy(\.isLowercaseHexDigit)
    }

    var names: [String] { ((try? Files.list(folder)) ?? []).filter(Self.isName) }

    /// Nil if this manager lacks the file.
    func body(of name: String) -> HTTPBody? {
        guard Self.isName(name), case let path = "\(folder)/\(name)", let size = try? Files.size(path) else {
            return nil
        }
        return .stream(length: size) { writer in
            let file = try Files.open(path, O_RDONLY)
            let number = file.rawValue
            while case let piece = try await runOnThread(
                named: "sources", { try Files.read(number, upTo: Self.pieceBytes) }),
                !piece.isEmpty
            {
                try await writer.write(piece)
            }
            withExtendedLifetime(file) {}
        }
    }

    /// Stores a file once it has arrived whole.
    func store(_ body: HTTPBody, as name: String, loop: EventLoop) async throws {
        guard Self.isName(name) else { throw HTTPError(.badRequest, "invalid source name") }
        try Files.createDurableDirectories(folder, mode: 0o700)
        guard GitRepository.isCommit(name) else {
            let bytes = try await body.collect(upTo: StackSource.limit + RecordCipher.overhead)
            guard Digest.hex(Digest.sha256(bytes)) == name else {
                throw HTTPError(.badRequest, "the source arrived corrupted")
            }
            return try await runOnThread(named: "sources") {
                try Files.replace("\(folder)/\(name)", with: bytes, mode: 0o600)
            }
        }
        let draft = "\(folder)/incoming-\(Identifier.randomHex(bytes: 6))"
        defer { for ending in [".pack", ".idx", ".rev"] { try? Files.unlink(draft + ending) } }
        try Files.write(draft + ".pack", [], mode: 0o600)
        for try await piece in body {
            try await runOnThread(named: "sources") { try Files.append(draft + ".pack", piece) }
        }
        var git = Git(loop: loop)
        git.directory = folder
        try await git.run(["index-pack", draft + ".pack"])
        try await runOnThread(named: "sources") {
            let file = try Files.open(draft + ".pack", O_RDONLY)
            try checked(fsync(file.rawValue), "fsync", draft)
            try Files.rename(draft + ".pack", to: "\(folder)/\(name)")
        }
    }

    /// Links all files into a new folder on the same disk.
    ///
    /// - Returns: false if there are none.
    package func link(into other: String) throws -> Bool {
        try Files.createDirectories(other, mode: 0o700)
        return names.count { Glibc.link("\(folder)/\($0)", "\(other)/\($0)") == 0 } > 0
    }

    /// Takes over files from another folder on the same disk: these, or all.
    package func take(_ wanted: [String]?, from other: String) throws {
        try Files.createDurableDirectories(folder, mode: 0o700)
        for name in SourceFiles(folder: other).names where wanted?.contains(name) != false {
            try Files.rename("\(other)/\(name)", to: "\(folder)/\(name)")
        }
    }

    /// Removes files, and those that a daemon has left incomplete if `withDrafts`.
    func remove(_ names: some Sequence<String>, withDrafts: Bool = false) {
        let drafts = withDrafts ? ((try? Files.list(folder)) ?? []).filter { !Self.isName($0) } : []
        for name in drafts + names { try? Files.unlink("\(folder)/\(name)") }
    }
}

extension GitHost {
    /// Fetches the sources that this manager lacks from the others.
    ///
    /// - Returns: the names of those that no manager has handed out.
    @discardableResult
    package func completeSources() async -> [String] {
        var missing: [String] = []
        let present = Set(sources.names)
        for (name, stack) in (await clusterState?.sources ?? [:]).sorted(by: { $0.key < $1.key })
        where !present.contains(name) {
            do {
                let answer = try await engine(as: .daemon).open(.get, ["cluster", "stacks", stack, "commits", name])
                try await sources.store(answer.body, as: name, loop: loop)
            } catch {
                Logger("git").debug("cannot fetch the source of a stack", ["stack": stack, "error": "\(error)"])
                missing.append(name)
            }
        }
        return missing
    }
}
