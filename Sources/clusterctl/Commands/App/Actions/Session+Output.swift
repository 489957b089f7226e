import APIClient
import Platform
import Synchronization

/// Runs programs in containers for their output. Passwords travel on standard input and output, which no audit log records.
extension Session {
    private static let outputLimit = 1 << 20

    /// Calls `body` with a session that reads `input`, and returns its standard output. Standard error reaches the user.
    ///
    /// - Parameter title: names the program in messages.
    func output(of title: String, input bytes: [UInt8], _ body: (Session) async throws -> Void) async throws -> [UInt8]
    {
        let collected = Mutex<[UInt8]>([])
        var session = self
        session.input.isTerminal = false
        session.input.pieces = ThreadedPieces(named: "input") { put in
            if !bytes.isEmpty { try put(bytes) }
        }
        session.console = Console { [console] stream, piece in
            guard stream == .output else {
                let text = Terminal.harmlessLines(String(decoding: piece, as: UTF8.self))
                return console.write(Array(text.utf8), to: .error)
            }
            collected.withLock { if $0.count <= Self.outputLimit { $0 += piece } }
        }
        do { try await body(session) } catch let exit as ProgramExit {
            throw Failure("\(title) has failed with status \(exit.status)")
        }
        let output = collected.withLock { $0 }
        guard output.count <= Self.outputLimit else {
            throw Failure("\(title) has printed more than \(Self.outputLimit >> 20) MiB")
        }
        return output
    }

    /// The standard output of a command in a running container.
    func output(of title: String, running command: [String], in container: String, input: [UInt8] = []) async throws
        -> [UInt8]
    {
        var exec = Arguments(path: ContainerExec.syntax.path)
        exec.positionals = [container]
        exec.trailing = command
        exec.values["interactive"] = ["true"]
        return try await output(of: title, input: input) { try await ContainerExec.run(exec, in: $0) }
    }
}
