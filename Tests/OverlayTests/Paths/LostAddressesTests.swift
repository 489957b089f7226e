import Model
import Platform
import Testing

@testable import Overlay

struct LostAddressesTests {
    private func endpoint(_ host: UInt8, on nodeID: String = "far", isReady: Bool = true) -> Endpoint {
        Endpoint(
            taskID: "t\(host)", taskName: "db.\(host)", serviceID: "db", serviceName: "db", nodeID: nodeID,
            tunnelAddress: IPv4Address(192, 0, 2, 1), address: IPv4Address(10, 0, 0, host), isReady: isReady)
    }

    /// The last bytes of the lost addresses after a series of states.
    private func lost(after states: [Endpoint]...) -> [UInt8] {
        var network = OverlayNetwork(
            id: "app", name: "app", vni: 4097, subnet: IPv4Prefix(address: IPv4Address(10, 0, 0, 0), length: 24),
            gateway: IPv4Address(10, 0, 0, 1))
        var (addresses, former) = (LostAddresses(), NetworkState?.none)
        for endpoints in states {
            network.endpoints = endpoints
            let state = NetworkState(networks: [network])
            addresses.follow(from: former, to: state, nodeID: "own")
            former = state
        }
        return addresses[network].map { $0.bytes[3] }
    }

    @Test func taskThatVanishesWhileReadyIsLost() {
        #expect(lost(after: [endpoint(2), endpoint(3)], [endpoint(3)], [endpoint(3), endpoint(4)]) == [2])
    }

    @Test func taskThatWasStoppedOrRanHereIsNotLost() {
        #expect(lost(after: [endpoint(2)], [endpoint(2, isReady: false)], []).isEmpty)
        #expect(lost(after: [endpoint(2, on: "own")], []).isEmpty)
    }

    @Test func addressThatIsInUseAgainIsNotLost() {
        #expect(lost(after: [endpoint(2)], [], [endpoint(2, isReady: false)]).isEmpty)
    }
}
