import Engine
import Platform

/// runc, but for one of its calls.
package enum ScriptedRuntime {
    /// Answers the program's path.
    ///
    /// - Parameter script: a part of a shell script with the arguments of the call. If it does not exit, runc does its work.
    package static func install(in folder: TestFolder, on call: String, _ script: String) async throws -> String {
        let program = """
            #!/bin/sh
            case " $* " in *" \(call) "*) \(script) ;; esac
            exec runc "$@"

            """
        return try await folder.install(program, as: "runtime")
    }
}

extension TestFolder {
    /// Writes an executable script, and returns its path.
    package func install(_ program: String, as name: String) async throws -> String {
        let path = "\(self.path)/\(name)"
        let loop = try EventLoop(name: "install")
        defer { loop.stop() }
        // Written by another process: a program that this one has open for writing, any child may inherit, and then it does not start.
        let written = try await ChildProcess.run(
            .init("install", ["-m", "755", "/dev/stdin", path]), input: Array(program.utf8), loop: loop)
        guard written.status == .exited(0) else { throw EngineError(.runtime, "cannot write \(path)") }
        return path
    }
}
