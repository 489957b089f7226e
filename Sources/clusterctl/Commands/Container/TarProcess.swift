import APIClient
import Glibc
import HTTP
import Platform

/// The system's `tar`, as the local end of a copy: it keeps owners, links and holes, and lets no archive write outside its folder.
enum TarProcess {
    private static let pieceBytes = 256 << 10

    /// The output of `tar -c` with these arguments.
    static func pack(_ arguments: [String]) -> HTTPBody {
        .stream { writer in
            let loop = try EventLoop(name: "tar")
            defer { loop.stop() }
            let pipe = try Pipe()
            let child = try spawn(["-c", "-f", "-"] + arguments, [1: pipe.writer], loop)
            pipe.closeWriter()
            while case let piece = try Files.read(pipe.reader, upTo: pieceBytes), !piece.isEmpty {
                try await writer.write(piece)
            }
            let status = await child.wait()
            // By 1 it says that files changed while it read them, as logs do. The archive is whole.
            if status != .exited(1) { try check(status) }
        }
    }

    /// Has `tar -x` read an archive.
    static func unpack(_ archive: HTTPBody, _ arguments: [String]) async throws {
        let loop = try EventLoop(name: "tar")
        defer { loop.stop() }
        // One that ends early says so by its status.
        signal(SIGPIPE, SIG_IGN)
        let pipe = try Pipe()
        let child = try spawn(["-x", "-f", "-"] + arguments, [0: pipe.reader], loop)
        pipe.closeReader()
        do {
            for try await piece in archive { try Files.write(pipe.writer, piece) }
        } catch let error as SystemError where error.errno == EPIPE {}
        pipe.closeWriter()
        try check(await child.wait())
    }

    private static func spawn(_ arguments: [String], _ descriptors: [Int32: Int32], _ loop: EventLoop) throws
        -> ChildProcess
    {
        var command = ChildProcess.Command("tar", arguments)
        command.descriptors = descriptors.merging([2: STDERR_FILENO]) { first, _ in first }
        do { return try ChildProcess.spawn(command, loop: loop) } catch {
            throw Failure("cannot run tar: \(error)", hint: "Install the package tar.")
        }
    }

    private static func check(_ status: ExitStatus) throws {
        guard status == .exited(0) else { throw Failure("tar failed (\(status)), the copy is incomplete") }
    }

    /// The option that gives what is packed as `name` another name; links within the archive follow.
    static func renaming(_ name: String, to other: String) -> String {
        let pattern = name.map { character -> String in
            switch character {
            case "^": "\\^"
            case "\\": "\\\\"
            case "\n": "\\n"
            case _ where character.isLetter || character.isNumber || character == "_" || character == "-":
                "\(character)"
            default: "[\(character)]"
            }
        }.joined()
        let replacement = other.replacing("\\", with: "\\\\").replacing("&", with: "\\&").replacing("\n", with: "\\n")
        return "--transform=flags=rhS;s/^\(pattern)/\(replacement)/"
    }
}

/// Two ends, each closed once; used by one task.
private final class Pipe {
    private(set) var reader: Int32
    private(set) var writer: Int32

    init() throws {
        var ends: [Int32] = [-1, -1]
        guard pipe(&ends) == 0 else { throw SystemError(errno: errno, call: "pipe", subject: "") }
        for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
        (reader, writer) = (ends[0], ends[1])
    }

    deinit {
        closeReader()
        closeWriter()
    }

    func closeReader() {
        if reader >= 0 { close(reader) }
        reader = -1
    }

    func closeWriter() {
        if writer >= 0 { close(writer) }
        writer = -1
    }
}
