import Engine
import Model
import Platform
import TestSupport
import Testing

@testable import Volumes

@Suite(.enabled(if: Probe.hasProgram("restic") && Probe.isRoot, "needs restic and root")) struct SubpathRestoreTests {
    /// The directory `fetched` has a backup, and `volume` the current data.
    private func restore(from saved: String, to current: String, in test: TestRepository) async throws -> SubpathRestore
    {
        try await test.shell(
            """
            mkdir -p fetched/a volume/b volume/c outside/x; echo saved | tee fetched/top fetched/a/inner outside/x/file
            echo current | tee volume/b/later volume/c/kept; ln -s "$PWD/outside" fetched/link; ln -s "$PWD/outside" volume/link
            """)
        return SubpathRestore(
            subpaths: .init(saved: saved, current: current), directory: test.folder.path + "/fetched", loop: test.loop)
    }

    @Test(arguments: [
        ("a", "", "./inner"), ("a", "b", "./b/inner ./c/kept"), ("", "b", "./b/a/inner ./b/top ./c/kept"),
        ("a", "new/deep", "./b/later ./c/kept ./new/deep/inner"),
    ])
    func savedSubpathReplacesOnlyTheCurrentOne(saved: String, current: String, files: String) async throws {
        let test = try await TestRepository()
        let restore = try await restore(from: saved, to: current, in: test)
        try await restore.select()
        if restore.needsMerge { try await restore.merge(with: test.folder.path + "/volume") }
        #expect(!restore.needsMerge)
        #expect(try await test.shell("cd fetched; find . -type f | sort | paste -sd ' '").trimmed == files)
    }

    @Test(arguments: [("link/x", "b"), ("link", ""), ("a", "link/x")])
    func subpathThroughASymbolicLinkIsRefused(saved: String, current: String) async throws {
        let test = try await TestRepository()
        let restore = try await restore(from: saved, to: current, in: test)
        await #expect(throws: EngineError.self) {
            try await restore.select()
            try await restore.merge(with: test.folder.path + "/volume")
        }
        #expect(try await test.shell("cat outside/x/file").trimmed == "saved")
    }
}
