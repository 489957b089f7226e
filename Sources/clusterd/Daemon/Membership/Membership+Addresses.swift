import Agent
import HTTP
import Model
import Overlay
import Platform

/// Where this node is, and where it finds the managers.
extension Membership {
    /// Looks where this node is now, and writes it down.
    ///
    /// - Returns: whether there is news for the managers.
    @discardableResult
    func followAddress() throws -> Bool {
        let (host, former) = (HostAddresses.current, try identity.location())
        let others = identity.managers.filter { $0.nodeID != identity.nodeID }
        let place = follower.look(
            at: host, from: former, managers: others.compactMap { SocketAddress.parse($0.address) },
            at: time.monotonic)
        if place != former {
            var moved = identity
            moved.move(to: place)
            try write(moved)
        }
        if (place.advertise, place.dataPath) != (former.advertise, former.dataPath) {
            log.warning(
                "the address of this node has changed",
                ["from": former.advertise, "to": place.advertise, "data-path": place.dataPath])
        }
        let problem = place.problem(on: host)
        if let problem, problem != environment.whereabouts.problem { log.warning(problem) }
        return environment.whereabouts.place(identity.nodeID, at: place, problem: problem)
    }

    /// The same while others know this node already: they are told.
    func followAddressWhileRunning() async throws {
        guard !isOver else { return }
        await sites.refresh()
        if case let addresses = HostAddresses.current.interfaces.map(\.address), addresses != lastAddresses {
            lastAddresses = addresses
            siteSignal.wake()
        }
        guard try followAddress() else { return }
        await agent?.announce()
        // Nodes that only know the former address would look for this manager in vain.
        await manager?.callAllNodes()
    }

    /// Looks for the managers at these addresses, after all those that the node knew are gone.
    ///
    /// - Throws: `HTTPError` that says why nobody there can help.
    func reconnect(to addresses: [String]) async throws {
        var reasons: [String] = []
        var found: [ManagerEndpoint] = []
        for address in addresses {
            do { found += try await links.managers(knownAt: address) } catch { reasons.append("\(address): \(error)") }
        }
        guard !found.isEmpty else {
            throw HTTPError(
                .badRequest,
                "no manager of this cluster was found (\(reasons.joined(separator: "; "))). Nothing was changed")
        }
        environment.whereabouts.note(found)
        siteSignal.wake()
        for manager in found {
            if let host = SocketAddress.parse(manager.address) { await sites.note(manager.nodeID, at: host) }
        }
        log.info(
            "looking for the managers at other addresses", ["managers": found.map(\.address).joined(separator: " ")])
        await agent?.announce()
        let isConnected = try await time.poll(every: Limits.reconnectionLook, within: Limits.reconnection) {
            await agent?.isConnected == true
        }
        guard isConnected else {
            throw HTTPError(
                .gatewayTimeout,
                "found \(found.map(\.address).joined(separator: ", ")), but this node is not connected to the leader after "
                    + "\(Limits.reconnection). It keeps trying. Check that more than half of the managers are running"
            )
        }
    }
}
