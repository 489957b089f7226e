import Engine
import Model
import Platform
import TestSupport
import Testing

@testable import Volumes

@Suite(.enabled(if: Probe.hasProgram("restic") && Probe.isRoot, "needs restic and root")) struct FrozenTreeTests {
    /// Changes of a volume that keep sizes and times where they can. Each works in any order.
    private static let changes = [
        "echo $RANDOM >>log", "printf %05d $RANDOM >a/same && touch -d @1000 a/same", "rm -f gone", "rm -rf c",
        "mv a x && mv b a && mv x b", "mkdir -p new/deep && echo $RANDOM >new/deep/file", "ln -f log a/link",
        "ln -sfn /etc/$RANDOM symbolic", "chown 70:71 b/same && chmod 4750 b/same", "rm -rf kind && mkdir kind",
        "rm -rf kind && echo $RANDOM >kind", "rm -f pipe && mkfifo -m 640 pipe",
        "truncate -s +1M sparse && echo end >>sparse",
        "echo $RANDOM >$'odd\\xff\\n name'", "chmod 700 b",
    ]

    /// Names, kinds, owners, modes, whole seconds, links and content.
    private func describe(_ folder: String, in test: TestRepository) async throws -> String {
        try await test.shell(
            """
            cd \(folder); find . ! -type d -printf '%p %y %U:%G %m %Ts %n %l\\n' -o -printf '%p %U:%G %m\\n' | LC_ALL=C sort
            find . -type f -exec sha256sum {} + | LC_ALL=C sort
            """)
    }

    @Test func snapshotShowsTheVolumeAtThePauseWhateverChangesBeforeAndAfter() async throws {
        let test = try await TestRepository()
        let seeds: [UInt64] = [1, 2, 3, 4]
        for seed in seeds {
            try await test.shell(
                """
                mkdir -p \(seed)/live/{a,b,c,still} \(seed)/restored; cd \(seed)/live; echo one >log; echo >gone; echo >c/file
                echo first >a/same; echo other >b/same; touch -d @1000 ?/same; head -c 1M /dev/urandom >still/large; ln still/large still/twin
                echo linked >still/one; ln still/one b/two
                """)
        }
        // The files count as unchanged once their times are older than the slack of `ChangedFiles.Mark`.
        try await test.loop.time.pause(for: .seconds(3))
        for seed in seeds { try await backUp(seed: seed, in: test) }
    }

    private func backUp(seed: UInt64, in test: TestRepository) async throws {
        var random = Seeded(seed)
        func change() async throws {
            let chosen = (0..<5).map { _ in Self.changes[Int.random(in: Self.changes.indices, using: &random)] }
            try await test.shell("cd \(seed)/live; " + chosen.joined(separator: "; "))
        }
        let live = test.folder.file("\(seed)/live")
        var changes = ChangedFiles(in: live, since: test.loop.time.wall, loop: test.loop)
        try await changes.listDirectories()
        // The first pass sees two directories in each other's place, whose files have the same names, sizes and times.
        let swap = "cd \(seed)/live; mv a x; mv b a; mv x b"
        if seed == 1 { try await test.shell(swap) }
        let first = try await test.restic.save(live, tags: [], options: ["--force"])
        if seed == 1 { try await test.shell(swap) }
        if seed == 2 { try await test.shell("cd 2/live; mv b x; mkdir b; cp -p x/same b") }
        if seed > 2 { try await change() }
        var tree = FrozenTree(of: live, at: test.folder.file("\(seed)/tree"), after: changes.mark) { _ in false }
        try tree.prepare(syncedAt: test.loop.time.wall) { false }
        try await change()
        try tree.complete { false }
        let expected = try await describe("\(seed)/live", in: test)
        try await test.shell("echo later >>\(seed)/live/still/large")
        try await change()

        let second = try await test.restic.save(
            tree.path, tags: [], options: ["--parent=\(first.snapshotID)", "--ignore-inode"])
        #expect(second.unmodifiedFiles == tree.placeholders && tree.placeholders >= 2, "seed \(seed)")
        #expect(try await test.shell("stat -c %b \(seed)/tree/still/large").trimmed == "0")
        try await test.restic.restore(second.snapshotID, into: test.folder.file("\(seed)/restored"))
        #expect(try await describe("\(seed)/restored", in: test) == expected, "seed \(seed)")
    }

    @Test func placeholderThatTheFirstPassLacksShowsInTheCount() async throws {
        let test = try await TestRepository()
        try await test.shell("mkdir live empty; echo row >live/file")
        let first = try await test.restic.save(test.folder.file("empty"), tags: [], options: ["--force"])
        let later = test.loop.time.wall + .seconds(60)
        var tree = FrozenTree(of: test.folder.file("live"), at: test.folder.file("tree"), after: .init(since: later)) {
            _ in false
        }
        try tree.prepare(syncedAt: later) { false }
        try tree.complete { false }
        let second = try await test.restic.save(
            tree.path, tags: [], options: ["--parent=\(first.snapshotID)", "--ignore-inode"])
        #expect(tree.placeholders == 1 && second.unmodifiedFiles == 0)
    }
}
