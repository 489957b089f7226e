import Model
import NetworkPolicy
import Planning
import Platform
import Store

/// Follows a connection through the checks that the nodes would make (`clusterctl network explain`).
struct ConnectionQuestion {
    private struct End {
        let party: Party
        var networkIDs: Set<String> = []
        var service: Service?

        var address: AddressRange? { if case .address(let address) = party { address } else { nil } }
    }

    private let view: AccessView
    private let policies: NetworkPolicies

    init(_ view: AccessView) {
        self.view = view
        policies = NetworkPolicies(view.snapshot.all(Service.self).map(PolicySource.init), view.snapshot.policySettings)
    }

    /// - Parameter target: `PEER:PORT`.
    func explain(from source: String, to target: String) throws -> PolicyExplanation {
        guard let from = PolicyPeer(source), let to = PolicyRule(target), let port = to.ports, port.numbers.count == 1
        else {
            throw Refusal(.invalid, "name a client and a server with one port, such as shop_web and shop_db:5432")
        }
        let (client, server) = (try end(from), try end(to.peer))
        var answer = PolicyExplanation()
        if let service = [client.service, server.service].compactMap(\.self).first(where: \.spec.isOnHostNetwork) {
            throw Refusal(
                .invalid,
                "\(service.name ?? "") is on the host's network, where policies do not apply. Use its node's address"
            )
        }
        if let address = server.address {
            try follow(client, to: address, port, &answer)
        } else if client.address != nil {
            follow(visitor: client.party, to: server, port, &answer)
        } else {
            let isRouted = client.party == .proxy && server.service?.spec.needsProxyNetwork == true
            if client.networkIDs.isDisjoint(with: server.networkIDs) && !isRouted || server.party == .proxy {
                answer.add("no network leads from \(client.party.peer) to \(server.party.peer)", allows: false)
            }
            answer.check(client.party, .outgoing, server.party, port: port)
            answer.check(server.party, .incoming, client.party, port: port)
            if client.party == server.party {
                answer.add("this applies to connections between replicas: a task always reaches itself")
            }
        }
        return answer
    }

    private func follow(_ client: End, to address: AddressRange, _ port: PolicyPorts, _ answer: inout PolicyExplanation)
        throws
    {
        if client.party == .proxy { return answer.add("the proxy connects only to tasks", allows: false) }
        if let spec = client.service?.spec,
            spec.hasNoNetwork || isInternal(client.networkIDs) && client.service?.publishesThroughIngress != true
        {
            answer.add("\(client.party.peer) has no network that leads outside", allows: false)
        }
        if client.address == nil { answer.check(address, against: policies.blocked) }
        answer.check(client.party, .outgoing, .address(address), port: port)
        guard view.snapshot.presentNodes.contains(where: { $0.addresses.contains(address) }) else { return }
        for service in view.all(Service.self) {
            let published = service.endpoint.ports?.first {
                $0.publishedPort == UInt32(port.numbers.lowerBound) && $0.transport ?? .tcp == port.transport
            }
            guard let number = published.flatMap({ UInt16(exactly: $0.targetPort) }) else { continue }
            answer.add("the port leads to \(service.name ?? ""):\(number)")
            let visitors = client.address.map { [$0] } ?? nodeAddresses(of: client, or: address)
            if client.address == nil { answer.add("at a published port, a container has the address of its node") }
            for visitor in visitors {
                follow(
                    visitor: .address(visitor), to: try end(.service(service.id)),
                    PolicyPorts(number...number, port.transport), &answer)
            }
        }
    }

    private func follow(visitor: Party, to server: End, _ port: PolicyPorts, _ answer: inout PolicyExplanation) {
        guard let service = server.service else { return answer.add("only services have policies") }
        let ports = (service.endpoint.ports ?? []).filter {
            $0.targetPort == port.numbers.lowerBound && $0.transport ?? .tcp == port.transport
        }
        if ports.isEmpty {
            let meant = service.endpoint.ports?.first { $0.publishedPort == UInt32(port.numbers.lowerBound) }
            let hint =
                meant.map { "Use the container's port \($0.targetPort)" } ?? "Visitors of routes count as 'proxy'"
            answer.add("\(server.party.peer) does not publish its port \(port). \(hint)", allows: false)
        } else if ports.allSatisfy(PortAddresses(of: service.spec).isLocal),
            !["127.0.0.1", "::1"].contains("\(visitor.peer)")
        {
            answer.add("\(server.party.peer) publishes its port \(port) on 127.0.0.1 only", allows: false)
        }
        answer.check(server.party, .incoming, visitor, port: port)
    }

    private func isInternal(_ networkIDs: Set<String>) -> Bool {
        !networkIDs.isEmpty && networkIDs.allSatisfy { view.snapshot.get(Network.self, $0)?.isInternal == true }
    }

    private func nodeAddresses(of client: End, or fallback: AddressRange) -> [AddressRange] {
        let tasks = client.service.map { view.snapshot.tasks(ofService: $0.id).filter(\.isServing) } ?? []
        let addresses = Set(tasks.compactMap(\.nodeID)).sorted().compactMap {
            view.snapshot.get(Node.self, $0)?.addresses.first
        }
        return addresses.isEmpty ? [fallback] : addresses
    }

    private func end(_ peer: PolicyPeer) throws -> End {
        switch peer {
        case .proxy: return End(party: .proxy, networkIDs: Set(view.snapshot.routedNetworks))
        case .addresses(let address): return try owner(of: address).map(end) ?? End(party: .address(address))
        case .container(let name):
            let tasks = view.snapshot.tasks(ofService: ClusterTask.noService).filter {
                $0.serviceName == name && view.shows($0)
            }
            guard !tasks.isEmpty else {
                throw Refusal(.notFound, "no container \(name) is attached to an overlay network")
            }
            return End(party: .container(name), networkIDs: Set(tasks.flatMap { $0.spec.networks ?? [] }.map(\.target)))
        case .service(let name):
            let named = try view.find(Service.self, name)
            let mains = (named.spec.group?.mainNames(named.spec.labels) ?? []).flatMap {
                view.snapshot.named(Service.self, $0)
            }
            let service = mains.first(where: view.shows) ?? named
            let networks = Set(service.spec.attachedNetworks.map(\.target)).subtracting(
                NetworkAttachmentConfig.predefined)
            return End(party: .service(policies[service.id]), networkIDs: networks, service: service)
        default:
            throw Refusal(
                .invalid, "'\(peer)' means several peers. Name a service, container=NAME, proxy or an address")
        }
    }

    /// The service or container with an address on an overlay network.
    private func owner(of address: AddressRange) -> PolicyPeer? {
        func isIt(_ text: String) -> Bool { AddressRange(text.cut(byte: "/").before) == address }
        let service = view.all(Service.self).first { $0.endpoint.virtualIPs?.contains { isIt($0.address) } == true }
        if let service { return .service(service.id) }
        let tasks = view.snapshot.all(ClusterTask.self) {
            $0.status.state.isOnNode && ($0.networksAttachments ?? []).contains { $0.addresses.contains(where: isIt) }
        }
        return tasks.first(where: view.shows).map {
            $0.spec.attachment == nil ? .service($0.serviceID) : .container($0.serviceName)
        }
    }
}

extension Node {
    fileprivate var addresses: [AddressRange] {
        [dataPathAddress, status.address].compactMap { $0.flatMap { AddressRange($0) } }
    }
}
