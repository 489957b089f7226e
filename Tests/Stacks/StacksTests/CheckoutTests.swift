import Platform
import TestSupport
import Testing

@testable import APIClient
@testable import Stacks

@Suite(.enabled(if: Probe.hasProgram("git")), .timeLimit(.minutes(10))) struct CheckoutTests {
    /// Commits what a script creates, and checks it out.
    private func withCheckout(_ script: String, _ body: (Checkout) throws -> Void) async throws {
        let folder = try TemporaryDirectory("checkout")
        let loop = try EventLoop(name: "test")
        defer { loop.stop() }
        let commit =
            "git init -q -b main source; cd source; \(script); git add -A; git -c user.name=a -c user.email=a@example.com commit -qm a"
        try #require(
            try await ChildProcess.run(.init("sh", ["-ec", commit], workingDirectory: folder.path), loop: loop).status
                .isSuccess)
        var git = Git(loop: loop)
        git.directory = folder.file("source")
        try body(try await Checkout("HEAD", with: git, in: folder.file("work")))
    }

    @Test func allCommittedFilesAndInnerLinksAreThere() async throws {
        let script =
            "mkdir -p a/b; echo x >file; echo 'file export-ignore' >.gitattributes; ln -s ../../file a/b/link; ln -s missing dangling"
        try await withCheckout(script) { checkout in
            let bytes = try checkout.read(checkout.root + "/a/b/link", limit: 10)
            #expect(
                bytes == Array("x\n".utf8)
                    && !ProjectTree(checkout: checkout, path: checkout.root).has("dangling"))
        }
    }

    /// Nine trees of ten entries each name a billion files.
    @Test func commitWithTooManyFilesIsRefusedWithTheLimit() async throws {
        let script = """
            entry="100644 blob $(echo x | git hash-object -w --stdin)"
            for _ in $(seq 9); do entry="040000 tree $(for name in $(seq 10); do printf '%s\\t%s\\n' "$entry" $name; done | git mktree)"; done
            git update-ref HEAD $(git -c user.name=a -c user.email=a@example.com commit-tree -m a ${entry##* }); exit
            """
        let failure = await #expect(throws: Failure.self) { try await withCheckout(script) { _ in } }
        #expect(failure?.message == "a commit can have up to 200000 files with 2 GiB")
    }

    @Test(arguments: [
        "ln -s /etc/passwd link", "ln -s ../index link", "mkdir a; ln -s ../.. a/link",
        "ln -s . here; ln -s here/../index link",
    ])
    func aLinkThatLeadsOutIsRefused(script: String) async throws {
        let failure = await #expect(throws: Failure.self) { try await withCheckout(script) { _ in } }
        #expect(failure?.message.hasSuffix("link leads out of the repository") == true)
    }
}
