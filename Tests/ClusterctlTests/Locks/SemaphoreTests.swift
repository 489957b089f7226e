import HTTP
import Platform
import Testing

@testable import APIClient
@testable import clusterctl

/// The keys of a lock for several commands, as Consul's clients write and read them.
@Suite struct SemaphoreTests {
    private let keys = LockKeys(prefix: "jobs/a", limit: 2)

    private func entry(
        _ key: String, _ value: String, flags: UInt64 = Semaphore.flags, session: String? = nil, index: Int = 5
    ) throws -> KeyValueStore.Entry {
        let holder = session.map { #","Session":"\#($0)""# } ?? ""
        let text =
            #"{"Key":"jobs/a/\#(key)","Value":"\#(value.base64)","Flags":\#(flags),"LockIndex":0,"ModifyIndex":\#(index)\#(holder)}"#
        return try #require(
            KeyValueStore.Entry(try HTTPJSON.decode(JSONValue.self, from: Array(text.utf8))))
    }

    @Test func placesOfConsulsClientsAreTaken() throws {
        let semaphore = Semaphore(
            [
                try entry(".lock", #"{"Limit":2,"Holders":{"s1":true,"s2":true}}"#),
                try entry("s1", "", session: "s1"),
                try entry("s2", #"{"Holder":"host2","Limit":2,"Slot":1}"#, session: "s2"),
            ], of: keys)
        #expect(semaphore.places[1]?.session == "s2" && semaphore.places[2]?.session == "s1")
        #expect(semaphore.places[2]?.note == LockNote(holder: "session s1", limit: 2))
        #expect(try semaphore.taking(1, for: "me", LockNote(holder: "me", limit: 2)) == nil)
    }

    /// Its key is locked first, which fails during its lock delay.
    @Test func placeOfADeadHolderIsHadByItsKey() throws {
        let semaphore = Semaphore(
            [
                try entry(".lock", #"{"Limit":2,"Holders":{"s1":true,"s2":true}}"#, index: 7),
                try entry("s1", "", session: "s1"),
            ], of: keys)
        #expect(semaphore.places.count == 1)
        let operations = try #require(try semaphore.taking(2, for: "me", LockNote(holder: "me", limit: 2)))
        #expect(operations.map(\.change.verb) == ["lock", "delete", "lock", "cas"])
        #expect(operations.map(\.change.key) == ["jobs/a/s2", "jobs/a/s2", "jobs/a/me", "jobs/a/.lock"])
        #expect(operations.last?.change.index == 7 && operations.last?.change.flags == Semaphore.flags)
    }

    @Test func theLastOneLeavesNothing() throws {
        let semaphore = Semaphore(
            [try entry(".lock", #"{"Limit":2,"Holders":{"me":true}}"#), try entry("me", "", session: "me")], of: keys)
        #expect(try semaphore.leaving("me")?.map(\.change.verb) == ["delete-cas", "delete"])
        #expect(try semaphore.leaving("other") == nil)
    }

    @Test func locksForOneCommandAndForeignKeysAreTold() throws {
        let single = Semaphore([try entry(".lock", "", flags: LockKeys.flags, session: "s1")], of: keys)
        #expect(single.places[1]?.session == "s1" && single.foreignKey == nil)
        #expect(try single.taking(2, for: "me", LockNote(holder: "me", limit: 2)) == nil)
        let left = Semaphore([try entry(".lock", "", flags: LockKeys.flags)], of: keys)
        #expect(try left.taking(1, for: "me", LockNote(holder: "me", limit: 2)) != nil)
        #expect(Semaphore([try entry(".lock", "mine", flags: 0)], of: keys).foreignKey == "jobs/a/.lock")
        #expect(Semaphore([try entry(".lock", "mine")], of: keys).foreignKey == "jobs/a/.lock")
    }
}

extension String {
    fileprivate var base64: String { Semaphore.Operation("set", "", Array(utf8)).change.value }
}
