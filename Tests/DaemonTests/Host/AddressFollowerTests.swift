import Platform
import Testing

@testable import Daemon

@Suite struct AddressFollowerTests {
    private static func ip(_ text: String) -> IPv4Address { IPv4Address(text) ?? .any }

    private static func place(
        _ advertise: String, dataPath: String? = nil, on interfaces: [String: String] = [:]
    ) -> NodePlace {
        NodePlace(
            advertise: .ipv4(ip(advertise), 2377), dataPath: ip(dataPath ?? advertise), interfaces: interfaces,
            flags: "- -")
    }

    /// - Parameter route: the address from which the host speaks to anybody.
    private static func host(_ interfaces: [(String, String)], route: String? = nil) -> HostAddresses {
        let source = route.map(ip)
        return HostAddresses(interfaces: interfaces.map { ($0, ip($1)) }) { _ in source }
    }

    private static let others = [SocketAddress.ipv4(ip("10.0.0.2"), 2377)]

    private func look(
        _ follower: inout AddressFollower, _ host: HostAddresses, _ place: NodePlace, at seconds: Int = 0
    ) -> NodePlace {
        follower.look(at: host, from: place, managers: Self.others, at: .seconds(1000 + seconds))
    }

    @Test func anAddressThatTheHostHasStays() {
        var follower = AddressFollower(advertise: nil, dataPath: nil)
        let host = Self.host([("lo", "127.0.0.1"), ("eth0", "10.0.0.5"), ("eth1", "10.1.0.5")], route: "10.1.0.5")
        let known = look(&follower, host, Self.place("10.0.0.5"))
        #expect(known == Self.place("10.0.0.5", on: ["10.0.0.5": "eth0"]))
        #expect(known.flags == "- -")
        #expect(look(&follower, host, known, at: 100) == known)
    }

    /// scenarios: the machine was off while DHCP gave its address away, or was restored elsewhere.
    @Test func atAStartTheInterfacesNewAddressCountsAtOnce() {
        var follower = AddressFollower(advertise: nil, dataPath: nil)
        let host = Self.host([("eth1", "10.1.0.5"), ("eth0", "10.0.0.9")], route: "10.1.0.5")
        let moved = look(&follower, host, Self.place("10.0.0.5", on: ["10.0.0.5": "eth0"]))
        #expect(moved == Self.place("10.0.0.9", on: ["10.0.0.9": "eth0"]))
    }

    @Test func aRenewalIsNoMove() {
        var follower = AddressFollower(advertise: nil, dataPath: nil)
        let place = Self.place("10.0.0.5", on: ["10.0.0.5": "eth0"])
        let both = Self.host([("eth0", "10.0.0.5"), ("eth0", "10.0.0.6")])
        let between = Self.host([("eth0", "10.0.0.6")])
        #expect(look(&follower, both, place) == place)
        #expect(look(&follower, between, place, at: 1) == place)
        #expect(look(&follower, both, place, at: 2) == place)
        #expect(look(&follower, between, place, at: 10) == place)
        #expect(look(&follower, between, place, at: 12).advertise.description == "10.0.0.6:2377")
    }

    /// Its interface may come back, as that of a VPN does.
    @Test func anotherInterfaceTakesOverLate() {
        var follower = AddressFollower(advertise: nil, dataPath: nil)
        let place = Self.place("10.8.0.5", on: ["10.8.0.5": "wg0"])
        let without = Self.host([("lo", "127.0.0.1"), ("eth0", "10.0.0.5")], route: "10.0.0.5")
        #expect(look(&follower, without, place) == place)
        #expect(look(&follower, without, place, at: 29) == place)
        #expect(look(&follower, Self.host([("wg0", "10.8.0.5")]), place, at: 29) == place)
        #expect(look(&follower, without, place, at: 40) == place)
        #expect(look(&follower, without, place, at: 70).dataPath == Self.ip("10.0.0.5"))
        // A host without any address has nothing better.
        let nothing = Self.host([("lo", "127.0.0.1")])
        #expect(look(&follower, nothing, place, at: 200) == place)
    }

    @Test func theInterfaceThatComesBackHasItsPlaceAgain() {
        var follower = AddressFollower(advertise: nil, dataPath: nil)
        let place = Self.place("10.8.0.5", on: ["10.8.0.5": "wg0"])
        let without = Self.host([("eth0", "10.0.0.5")], route: "10.0.0.5")
        _ = look(&follower, without, place)
        let moved = look(&follower, without, place, at: 40)
        #expect(moved.dataPath == Self.ip("10.0.0.5") && moved.absentInterfaces == ["10.0.0.5": "wg0"])
        // The daemon restarts meanwhile.
        follower = AddressFollower(advertise: nil, dataPath: nil)
        let both = Self.host([("eth0", "10.0.0.5"), ("wg0", "10.8.0.6")], route: "10.0.0.5")
        #expect(look(&follower, both, moved, at: 50) == Self.place("10.8.0.6", on: ["10.8.0.6": "wg0"]))
    }

    @Test func publicAddressNeverStandsInForAPrivateOne() {
        var follower = AddressFollower(advertise: nil, dataPath: nil)
        let place = Self.place("10.8.0.5", on: ["10.8.0.5": "wg0"])
        let without = Self.host([("eth0", "203.0.113.5")], route: "203.0.113.5")
        #expect(look(&follower, without, place) == place && look(&follower, without, place, at: 600) == place)
        #expect(place.problem(on: without)?.contains("Bring wg0 up again") == true)
    }

    /// Without a route, the only address left may be that of another program's bridge.
    @Test func aHostWithoutARouteStaysWhereItWas() {
        var follower = AddressFollower(advertise: nil, dataPath: nil)
        let place = Self.place("10.0.0.5", on: ["10.0.0.5": "eth0"])
        let cut = Self.host([("lo", "127.0.0.1"), ("docker0", "172.17.0.1")])
        #expect(look(&follower, cut, place) == place)
        #expect(look(&follower, cut, place, at: 600) == place)
    }

    @Test func flagsCountOnceTheyChange() throws {
        let flag = SocketAddress.ipv4(Self.ip("10.0.0.7"), 2400)
        var follower = AddressFollower(advertise: flag, dataPath: nil)
        let host = Self.host([("eth0", "10.0.0.5"), ("eth0", "10.0.0.7")])
        let moved = look(&follower, host, Self.place("10.0.0.5"))
        #expect(moved.advertise == flag && moved.dataPath == Self.ip("10.0.0.7"))
        // An address that was said at the join, beside the same flags, stays.
        var chosen = Self.place("10.0.0.5")
        chosen.flags = follower.flags
        #expect(look(&follower, host, chosen).advertise == chosen.advertise)
        // What an earlier version wrote down says nothing of flags.
        chosen.flags = nil
        #expect(look(&follower, host, chosen).advertise == chosen.advertise)
        // A flag holds the place of an address that comes late.
        let late = Self.host([("eth0", "10.0.0.5")], route: "10.0.0.5")
        #expect(look(&follower, late, moved, at: 1) == moved && look(&follower, late, moved, at: 100) == moved)
        follower = AddressFollower(advertise: flag, dataPath: Self.ip("10.9.9.9"))
        let wrong = look(&follower, host, moved)
        #expect(wrong.dataPath == Self.ip("10.9.9.9"))
        #expect(wrong.problem(on: host)?.contains("does not have the address 10.9.9.9") == true)
        #expect(moved.problem(on: host) == nil)
    }

    /// The world sees another address than the host has: no interface ever had it.
    @Test func aTranslatedAddressStays() {
        var follower = AddressFollower(advertise: nil, dataPath: nil)
        let place = Self.place("203.0.113.5", dataPath: "10.0.0.5", on: ["10.0.0.5": "eth0"])
        let moved = look(&follower, Self.host([("eth0", "10.0.0.9")]), place)
        #expect(moved.advertise == place.advertise && moved.dataPath == Self.ip("10.0.0.9"))
        // Given at the join for both, it is what the tunnels begin with.
        let given = Self.place("203.0.113.5")
        let host = Self.host([("eth0", "10.0.0.5")], route: "10.0.0.5")
        #expect(look(&follower, host, given) == given)
        let settled = look(&follower, host, given, at: 60)
        #expect(settled.advertise == given.advertise && settled.dataPath == Self.ip("10.0.0.5"))
    }
}
