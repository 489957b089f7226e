import Images
import Model
import Platform
import TestSupport
import Testing

@testable import Engine

struct FormerDataTests {
    private var copying: ContainerMount {
        var mount = ContainerMount(type: "volume", source: "new", target: "/data")
        mount.copiedFrom = "/srv/old"
        return mount
    }

    private func container(_ mount: ContainerMount, _ phase: ContainerLife.Phase) -> ContainerRecord {
        let network = ContainerNetwork(namespacePath: nil, hosts: "", resolverConfiguration: "")
        var specification = ContainerSpecification(id: "c1", name: "c1", image: "web:1", network: network)
        specification.mounts = [mount]
        var record = ContainerRecord(
            specification: specification, image: ContentDigest(of: []), arguments: [], stopSignal: 15, createdAt: .zero)
        record.life.phase = phase
        return record
    }

    private func running(_ mount: ContainerMount, since seconds: Int64) -> ContainerRecord {
        container(mount, .running(ContainerLife.Run(startedAt: Timestamp(seconds: seconds))))
    }

    @Test func copyCountsOnlyIfItsContainerHasStartedAndNoWriterHasSince() {
        let writer = ContainerMount(type: "bind", source: "/srv/old", target: "/data")
        let hasCopy = { (containers: [ContainerRecord]) in ContainerEngine.hasCurrentCopy(copying, among: containers) }
        #expect(!hasCopy([container(copying, .created(startError: nil))]))
        #expect(hasCopy([container(copying, .starting(.requested(after: nil)))]))
        #expect(hasCopy([running(writer, since: 10), running(copying, since: 20)]))
        #expect(!hasCopy([running(writer, since: 30), running(copying, since: 20)]))
    }

    @Test func workDirectoriesAreNeitherMeasuredNorCopied() async throws {
        #expect(FolderContent.operands(toCopy: [".martlet-old-1", "lost+found", "rows"]) == ["rows"])
        #expect(FolderContent.operands(toCopy: [".martlet-old-1", "\u{FFFD}"]) == ["."])
        let folder = try TemporaryDirectory()
        let loop = try EventLoop(name: "test")
        defer { loop.stop() }
        for name in ["old/.martlet-old-1", "new"] { try Files.createDirectories(folder.file(name)) }
        try Files.write(folder.file("old/.martlet-old-1/rows"), Array(repeating: 1, count: 4 << 20))
        try Files.write(folder.file("old/-rows"), Array(repeating: 1, count: 1 << 20))
        #expect(await CopyRoom.size(of: folder.file("old"), loop: loop).map { $0 >> 20 } == 1)
        #expect(try await CopyRoom.shortage(toCopy: folder.file("old"), to: folder.file("a/b"), loop: loop) == nil)
        try await FolderContent(of: folder.file("new"), loop: loop).fill(from: folder.file("old"))
        #expect(try Files.list(folder.file("new")) == ["-rows"])
    }

    @Test func placeholdersOfGitDoNotPreventACopyAndOtherFilesDo() async throws {
        let folder = try TemporaryDirectory()
        let loop = try EventLoop(name: "test")
        defer { loop.stop() }
        for name in ["old", "new"] { try Files.createDirectories(folder.file(name)) }
        for name in ["old/rows", "old/.gitkeep", "new/.gitkeep"] { try Files.write(folder.file(name), [1]) }
        #expect(try FolderContent.obstacleToCopy(in: folder.file("new")) == nil)
        try await FolderContent(of: folder.file("new"), loop: loop).fill(from: folder.file("old"))
        #expect(try Files.list(folder.file("new")).sorted() == [".gitkeep", "rows"])
        #expect(try FolderContent.obstacleToCopy(in: folder.file("new")) == "rows")
    }
}
