import HTTP
import Platform
import TestSupport
import Testing

@testable import Daemon

struct ManagerFolderTests {
    /// An identity that was restored from a copy, on a new disk: this manager acknowledged what it does not have any more.
    @Test func aManagerWithoutAnyStateStartsOnlyWhereItNeverHadOne() throws {
        let data = try TemporaryDirectory("folder")
        let folder = ManagerFolder(of: try .founder(), in: data.path)
        #expect(throws: ConfigurationError.self) { try folder.checkPresence() }
        try Files.createDirectories("\(folder.path)/raft")
        #expect(throws: ConfigurationError.self) { try folder.checkPresence() }

        // Also after a crash on the way to the first vote.
        try folder.noteBeginning()
        try folder.checkPresence()

        try Files.write("\(folder.path)/raft/vote", [1])
        try folder.notePresence()
        try folder.checkPresence()
        try Files.remove(folder.path)
        let error = #expect(throws: ConfigurationError.self) { try folder.checkPresence() }
        #expect(error?.description.contains("raft/vote") == true)
    }

    /// "init, or leave, and the power fails": the next `init` need not be told to move anything away.
    @Test func onlyClustersThatWereBeingMadeOrLeftAreRemoved() throws {
        let data = try TemporaryDirectory("folder")
        let finished = ManagerFolder(of: try .founder(), in: data.path)
        let unfinished = ManagerFolder(of: try .founder(), in: data.path)
        for folder in [finished, unfinished] {
            try Files.createDirectories("\(folder.path)/raft")
            try folder.disclaim()
            try Files.write("\(folder.path)/raft/vote", [1])
        }
        try finished.claim()
        try ManagerFolder.removeUnclaimed(in: data.path)
        #expect(!Files.exists(unfinished.path))
        #expect(try Files.read("\(finished.path)/raft/vote") == [1])
        #expect(throws: HTTPError.self) { try ManagerFolder.refuseBesideFormerState(in: data.path) }
        finished.prepareRemoval()
        try ManagerFolder.removeUnclaimed(in: data.path)
        try ManagerFolder.refuseBesideFormerState(in: data.path)
    }
}
