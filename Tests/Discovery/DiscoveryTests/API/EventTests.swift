import HTTP
import Store
import TestSupport
import Testing

@testable import Discovery

@Suite struct EventTests {
    @Test func anEventIsListedAsItWasFired() async throws {
        let member = try LoneMember()
        #expect(try await member.ask(.get, "/v1/event/list").text == "[]")
        let fired = try await member.ask(.put, "/v1/event/fire/deploy?node=web-.*&service=web&tag=blue", "1609030")
        #expect(fired.status == 200)
        #expect(
            fired.text.hasSuffix(
                #"","Name":"deploy","Payload":"MTYwOTAzMA==","NodeFilter":"web-.*","ServiceFilter":"web","TagFilter":"blue","#
                    + #""Version":1,"LTime":1}"#))
        _ = try await member.ask(.put, "/v1/event/fire/other")
        let all = try await member.ask(.get, "/v1/event/list")
        #expect(all.text.hasPrefix("[\(fired.text),") && all.text.contains(#""Payload":null"#))
        #expect(try await member.ask(.get, "/v1/event/list?name=deploy").text == "[\(fired.text)]")
        #expect(try await member.ask(.put, "/v1/event/fire/").status == 400)
        #expect(try await member.ask(.put, "/v1/event/fire/a?node=(").status == 400)
        #expect(try await member.ask(.get, "/v1/event/fire/a").status == 405)
    }

    /// The clients' way to compute it: the first half of the ID over the second.
    @Test func theIndexIsThatOfTheLastID() {
        let event = UserEvent(id: "b54fe110-7af5-cafc-d1fb-afc8ba432b1c", name: "deploy")
        let expected: UInt64 = 0xb54f_e110_7af5_cafc ^ 0xd1fb_afc8_ba43_2b1c
        #expect(event.index == expected)
    }

    @Test func aWatcherHearsOfTheNextEventOfItsName() async throws {
        let member = try LoneMember()
        let index = try await member.ask(.put, "/v1/event/fire/deploy").index
        let waiting = Task { try await member.ask(.get, "/v1/event/list?name=deploy&index=\(index)&wait=10m") }
        try await eventually { member.watches.events.waiting == 1 }
        _ = try await member.ask(.put, "/v1/event/fire/other")
        try await eventually { member.watches.events.waiting == 1 }
        let next = try await member.ask(.put, "/v1/event/fire/deploy", "2")
        let answer = try await waiting.value
        #expect(answer.text.hasSuffix("\(next.text)]") && answer.index == next.index)
        #expect(member.watches.events.waiting == 0)
    }

    @Test func allManagersHaveTheEvents() async throws {
        let member = try LoneMember()
        let follower = try FollowingMember(of: member)
        let fired = try await member.ask(.put, "/v1/event/fire/deploy", "1")
        try follower.catchUp()
        #expect(follower.watches.events.events(named: "deploy").map(\.time) == [1])
        // So does one that read the state from a snapshot.
        let copy = try LoneMember()
        try copy.store.restore(member.store.snapshotBytes().bytes)
        #expect(copy.store.digest == member.store.digest)
        #expect(try await copy.ask(.get, "/v1/event/list").text == "[\(fired.text)]")
        #expect(try await copy.ask(.put, "/v1/event/fire/next").text.hasSuffix(#""LTime":2}"#))
    }

    @Test func onlyTheLatestAreKept() async throws {
        let member = try LoneMember()
        for number in 1...300 { _ = try await member.ask(.put, "/v1/event/fire/e\(number)") }
        let events = member.watches.events.events(named: nil)
        #expect(events.count == 256 && events.first?.name == "e45" && events.last?.name == "e300")
    }
}
