import Platform
import TestSupport
import Testing

@testable import clusterctl

/// Each shell runs its script and completes a command line.
@Suite struct CompletionTests {
    private static let lines = [
        "clusterctl serv": "service", "clusterctl service dep": "deploy",
        "clusterctl service deploy --repl": "--replicas", "clusterctl join 10.0.0.1 --token-": "--token-file",
        "clusterctl --host unix:///x node dr": "drain", "clusterctl init --adv": "--advertise-addr",
        // A service has that name, and a file begins so, too.
        "clusterctl service rm w": "web", "clusterctl image load -i w": "weather",
    ]

    /// Answers as the command does.
    private static let names = """
        #!/bin/sh
        case "$*" in "__complete service rm w") echo web ;; *) exit 1 ;; esac

        """

    @Test(.enabled(if: Probe.hasProgram("bash")))
    func bashCompletes() async throws {
        try await check(.bash) { line in
            """
            COMP_WORDS=(\(line)); COMP_CWORD=$((${#COMP_WORDS[@]} - 1)); _clusterctl; echo "${COMPREPLY[@]}"
            """
        }
    }

    /// Completion itself needs a terminal: the function is given the words, and `_describe` prints those that fit.
    @Test(.enabled(if: Probe.hasProgram("zsh")))
    func zshCompletes() async throws {
        let prelude = """
            compdef() { : }
            _describe() { for choice in $choices; do [[ $choice == $words[CURRENT]* ]] && echo ${choice%%:*}; done }
            compadd() { shift; print -l -- $@ }
            _files() { print -l -- $words[CURRENT]* }
            """
        try await check(.zsh, before: prelude) { "words=(\($0)); CURRENT=$#words; _clusterctl" }
    }

    @Test(.enabled(if: Probe.hasProgram("fish")))
    func fishCompletes() async throws {
        try await check(.fish) { "complete -C '\($0)' | string split -f 1 \\t" }
    }

    /// One shell completes all lines: a test of its own for each would start a shell each.
    private func check(
        _ shell: Completion.Shell, before prelude: String = "", _ complete: (String) -> String
    ) async throws {
        let directory = try TemporaryDirectory()
        let script = directory.file("completion")
        try Files.write(script, Array(shell.script(CommandTree.syntaxes).utf8))
        try Files.write(directory.file("weather"), [])
        let loop = try EventLoop(name: "completion")
        defer { loop.stop() }
        // Written by another process: a program that this one has open for writing, any child may inherit, and then it does not start.
        _ = try await ChildProcess.run(
            .init("install", ["-m", "755", "/dev/stdin", directory.file("clusterctl")]), input: Array(Self.names.utf8),
            loop: loop)
        let lines = Self.lines.sorted { $0.key < $1.key }
        let folder = "cd \(directory.path); export PATH=\(directory.path):$PATH"
        let commands = [prelude, folder, "source \(script)"] + lines.map { complete($0.key) }
        let program = Probe.program(shell.rawValue) ?? shell.rawValue
        let output = try await ChildProcess.run(
            .init(program, ["-c", commands.joined(separator: "\n")]), timeout: .seconds(60), loop: loop)
        #expect(output.stderr.isEmpty, "\(String(decoding: output.stderr, as: UTF8.self))")
        #expect(String(decoding: output.stdout, as: UTF8.self) == lines.map { $0.value + "\n" }.joined())
    }
}
