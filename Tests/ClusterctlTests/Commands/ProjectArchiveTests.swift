import Glibc
import HTTP
import Platform
import TestSupport
import Testing

@testable import clusterctl

@Suite(.enabled(if: geteuid() == 0, "changes owners")) struct ProjectArchiveTests {
    /// Creates a project of the user 1000 with the file `data/NAME`. The name needs a header of its own.
    private func project(_ directory: String, user: UInt32, group: UInt32, mode: UInt32) throws -> String {
        let file = "data/" + String(repeating: "n", count: 120)
        try Files.createDirectories(directory + "/data")
        try Files.write("\(directory)/\(file)", Array("text".utf8))
        for path in [directory, directory + "/data"] { #expect(chown(path, 1000, 1000) == 0) }
        #expect(chown("\(directory)/\(file)", user, group) == 0 && chmod("\(directory)/\(file)", mode) == 0)
        return file
    }

    @Test(
        arguments: [
            (true, [1000, 1000, 0o777], [0, 0, 0o777]), (true, [1000, 33, 0o664], [0, 33, 0o664]),
            (true, [1000, 1000, 0o400], [0, 0, 0o600]), (false, [1000, 1000, 0o4700], [0, 0, 0o755]),
            (false, [33, 33, 0o600], [33, 33, 0o600]), (true, [3_000_000, 33, 0o6750], [3_000_000, 33, 0o750]),
        ] as [(Bool, [UInt32], [UInt32])])
    func ownersAndModesArrive(isSeed: Bool, given: [UInt32], wanted: [UInt32]) async throws {
        let folder = try TemporaryDirectory("archive")
        let (source, target) = (folder.file("project"), folder.file("target"))
        let file = try project(source, user: given[0], group: given[1], mode: given[2])
        let archive = ProjectArchive(path: source + "/data", isSeed: isSeed, project: source)
        try Files.createDirectories(target + "/data")
        try await TarProcess.unpack(
            HTTPBody(try await archive.bytes(time: 1)), ["--numeric-owner", "-C", isSeed ? target + "/data" : target])
        var status = stat()
        #expect(stat("\(target)/\(file)", &status) == 0)
        #expect([status.st_uid, status.st_gid, status.st_mode & 0o7777] == wanted)
    }

    /// A new name would restart the tasks of every service with such a mount.
    @Test(arguments: [(false, "ba9e86366c4d83de2615a2e5"), (true, "1048e23ae724d9445bda28b8")])
    func theNameIsThatOfRelease060(isSeed: Bool, tag: String) async throws {
        let folder = try TemporaryDirectory("archive")
        _ = try project(folder.path, user: 33, group: 33, mode: 0o640)
        #expect(chmod(folder.file("data"), 0o755) == 0)
        let archive = ProjectArchive(path: folder.file("data"), isSeed: isSeed, project: folder.path)
        #expect(try await archive.name() == "project-files:\(tag)")
    }

    @Test func theNameFollowsOwnersAndNotTheUmask() async throws {
        let folder = try TemporaryDirectory("archive")
        let archive = { ProjectArchive(path: $0 + "/data", isSeed: true, project: $0) }
        var (names, legacyNames, differences) = ([String?](), Set<String?>(), [Bool]())
        for (user, mode) in [(1000, 0o644), (1000, 0o664), (33, 0o644)] as [(UInt32, UInt32)] {
            _ = try project(folder.path, user: user, group: 1000, mode: mode)
            names.append(try await archive(folder.path).name())
            legacyNames.insert(try await archive(folder.path).legacyName())
            differences.append(try await archive(folder.path).differsFromLegacy())
        }
        #expect(names[0] == names[1] && names[1] != names[2])
        #expect(legacyNames.count == 1 && differences == [false, false, true])
    }
}
