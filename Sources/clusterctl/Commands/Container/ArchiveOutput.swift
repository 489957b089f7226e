import APIClient
import Glibc
import HTTP
import Platform

/// Where an archive from the daemon goes: a file, or standard output.
struct ArchiveOutput {
    private let path: String?
    private let console: Console

    /// - Parameter path: nil for standard output.
    /// - Throws: `Failure` where that is a terminal.
    init(_ path: String?, _ console: Console) throws(Failure) {
        if path == nil, console.width != nil {
            throw Failure(
                "an archive cannot be written to a terminal", hint: "Use --output FILE, or redirect the output.")
        }
        self.path = path
        self.console = console
    }

    func write(_ body: HTTPBody) async throws {
        guard let path else {
            for try await piece in body { console.write(piece, to: .output) }
            return
        }
        guard Files.isReplaceable(path) else {
            let file = try Files.open(path, O_WRONLY)
            for try await piece in body { try Files.write(file.rawValue, piece) }
            return
        }
        // Under the name that was asked for only once it is whole.
        let draft = "\(path).\(Identifier.randomHex(bytes: 6)).tmp"
        do {
            let file = try Files.open(draft, O_WRONLY | O_CREAT | O_EXCL, mode: 0o600)
            for try await piece in body { try Files.write(file.rawValue, piece) }
            try Files.rename(draft, to: path)
        } catch {
            try? Files.unlink(draft)
            throw error
        }
    }
}
