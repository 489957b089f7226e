import Engine
import Glibc
import Model
import Platform
import TestSupport
import Testing

@testable import Volumes

struct FolderInspectorTests {
    @Test func pathsAreToldApart() throws {
        let folder = try TemporaryDirectory()
        for name in ["full/outer", "empty/lost+found", "disk", "own/volumes", "shared", "nested/disk"] {
            try Files.createDirectories(folder.file(name))
        }
        try Files.write(folder.file("file"), [1])
        mkfifo(folder.file("pipe"), 0o600)
        for (link, target) in [("system", "/usr"), ("moved", folder.file("full")), ("full/out", folder.file("empty"))] {
            symlink(target, folder.file(link))
        }
        let inspector = FolderInspector(
            sharedPaths: [folder.file("shared")], ownPaths: [folder.file("own/volumes")],
            mounts: [
                .init(point: "/", type: "ext4"), .init(point: folder.file("disk"), type: "xfs"),
                .init(point: folder.file("nested/disk"), type: "xfs"), .init(point: folder.file("nfs"), type: "nfs4"),
            ], folders: [folder.file("full")])
        let kinds: [String: FolderKind?] = [
            "full": .directory, "moved": .directory, "disk": .mountPoint, "file": .unchangedFile, "absent": nil,
            "shared/db": .shared, "nfs/db": .shared, "pipe": .system, "system": .system, "own": .system,
            "own/volumes/db": .system, "full/out": .system,
        ]
        for (name, kind) in kinds { #expect(inspector.look(at: folder.file(name))?.kind == kind, "\(name)") }
        #expect(["full", "empty"].map { inspector.look(at: folder.file($0))?.isEmpty } == [false, true])
        #expect(
            ["system", "own", "pipe", "file"].map { inspector.mayHoldData(folder.file($0)) } == [
                true, true, false, false,
            ])
        #expect(!inspector.mayHoldData("/dev/shm"))
        #expect(try inspector.place(of: folder.file("moved/new/db")) == folder.file("full/new/db"))
        for name in ["full/out", "full/out/new", "nfs/db", "system/new", "nested", "pipe"] {
            #expect(throws: EngineError.self, "\(name)") { try inspector.place(of: folder.file(name)) }
        }
    }

    @Test func fileIsDataOnceItIsChangedInPlaceWhileATaskUsesIt() {
        func entry(after former: FolderStore.Entry?, inode: UInt64, modifiedAt: Int64) -> FolderStore.Entry? {
            let sight = FolderInspector.Sight(
                kind: .unchangedFile, inode: inode, modifiedAt: Timestamp(seconds: modifiedAt))
            return NodeFolders.entry(after: former, seeing: sight, usedSince: Timestamp(seconds: 100))
        }
        let read = entry(after: nil, inode: 1, modifiedAt: 50)
        let replaced = entry(after: read, inode: 2, modifiedAt: 200)
        let changed = entry(after: replaced, inode: 2, modifiedAt: 201)
        let restored = entry(after: changed, inode: 3, modifiedAt: 50)
        #expect(
            [read, replaced, changed, restored].map { $0?.kind } == [.unchangedFile, .unchangedFile, .file, .file])
    }

    @Test func emptyMountPointOfAnAbsentDiskIsNotReported() {
        let bare = FolderInspector.Sight(kind: .directory, isEmpty: true)
        #expect(NodeFolders.entry(after: FolderStore.Entry(.mountPoint), seeing: bare, usedSince: .zero) == nil)
    }
}
