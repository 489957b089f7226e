import APIClient
package import Platform

/// Runs git in one repository.
package struct Git: Sendable {
    /// Nil for the repository that git finds by itself.
    var directory: String?
    /// Nil for that of this process.
    var environment: [String: String]?
    package let loop: EventLoop

    /// Git as this process finds it: in a user's folder, or in a hook.
    package init(loop: EventLoop) { self.loop = loop }

    /// Runs a command of git and returns its output.
    ///
    /// - Parameter wrapper: a program and its arguments, which runs git.
    /// - Throws: `Failure` with git's own words.
    @discardableResult
    package func run(
        _ arguments: [String], input: String = "", through wrapper: [String] = [], timeout: Duration = .seconds(300),
        outputLimit: Int = ChildProcess.outputLimit
    ) async throws -> [UInt8] {
        let words = wrapper + ["git"] + arguments
        var program = Program(words[0])
        program.environment = environment
        program.workingDirectory = directory
        program.timeout = timeout
        let output: ChildProcess.Output
        do {
            output = try await program.output(
                Array(words.dropFirst()), input: Array(input.utf8), limit: outputLimit, loop: loop)
        } catch let failure as Program.Failure {
            throw Failure(failure.kind == .missing ? failure.description : "git: \(failure.complaint)")
        } catch let error as SystemError {
            throw Failure("cannot run git: \(error.reason)")
        }
        guard !output.isTruncated else { throw Failure("git: the output has more than \(outputLimit) bytes") }
        return output.stdout
    }

    /// The same, for lines of text.
    package func lines(_ arguments: [String], input: String = "", timeout: Duration = .seconds(300)) async throws
        -> [String]
    {
        try await run(arguments, input: input, timeout: timeout).split(separator: 10).map {
            String(decoding: $0, as: UTF8.self)
        }
    }

    /// The ID of the commit that a name stands for; nil if there is none.
    package func commit(_ name: String) async -> String? {
        try? await lines(["rev-parse", "--verify", "--quiet", "--end-of-options", name + "^{commit}"]).first
    }
}
