import Platform
import Testing

@testable import SSH

@Suite struct ShellWordTests {
    private static let words = [
        "", "plain", "a b", "it's", #"\\ \' \n"#, "$(false) `x` *", "two\nlines", "'\u{301}", "~", "a=b",
    ]

    @Test(arguments: ["sh", "bash", "zsh", "fish"].filter { (try? ChildProcess.find($0)) != nil })
    func wordsPassThroughALoginShellUnchanged(shell: String) async throws {
        let loop = try EventLoop(name: "shell")
        defer { loop.stop() }
        let line = (["printf", "%s|"] + Self.words).map(\.quotedForShell).joined(separator: " ")
        let output = try await ChildProcess.run(.init(shell, ["-c", line]), loop: loop)
        #expect(output.stdout == Array(Self.words.map { $0 + "|" }.joined().utf8))
    }
}
