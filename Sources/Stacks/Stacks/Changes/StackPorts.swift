import APIClient
import Compose
package import Model
import Platform

/// Chooses published ports for services whose files name a range for one container port.
struct StackPorts {
    private struct Key: Hashable {
        let number: UInt32
        let transport: TransportProtocol

        init?(_ port: PortConfig) {
            guard let number = port.publishedPort, number != 0 else { return nil }
            self.init(number, port.transport)
        }

        init(_ number: UInt32, _ transport: TransportProtocol?) {
            self.number = number
            self.transport = transport ?? .tcp
        }
    }

    /// The names of the services that have a port now.
    private var holders: [Key: Set<String>] = [:]
    /// Ports that the files give to a service, and those chosen so far.
    private var given: Set<Key>

    init(_ stack: Stack, _ state: StackState) {
        given = Set(stack.services.flatMap { $0.spec.endpointSpec?.ports ?? [] }.compactMap { Key($0) })
        for service in state.services {
            let ports = (service.endpoint.ports ?? []) + (service.spec.endpointSpec?.ports ?? [])
            for key in ports.compactMap({ Key($0) }) { holders[key, default: []].insert(service.name ?? "") }
        }
    }

    /// Publishes a port for each replica, as far as the range has them; in host mode one, which each node has for itself. Ports that the
    /// service has already stay.
    ///
    /// - Throws: `Failure` where other services have the whole range.
    mutating func publish(_ ranges: [StackPortRange], in spec: inout ServiceSpec) throws(Failure) {
        let name = spec.name ?? ""
        var ports = spec.endpointSpec?.ports ?? []
        for range in ranges {
            let transport = range.port.transport
            let free = range.published.filter { number in
                let key = Key(number, transport)
                return !given.contains(key) && holders[key, default: [name]] == [name]
            }
            let own = free.filter { holders[Key($0, transport)] != nil }
            let others = free.filter { holders[Key($0, transport)] == nil }
            let replicas = Int(clamping: spec.mode?.replicated?.replicas ?? 1)
            let chosen = (own + others).prefix(range.port.publishMode == .host ? 1 : max(1, replicas)).sorted()
            guard !chosen.isEmpty else {
                throw Failure(
                    "other services have all ports from \(range.published.lowerBound) to \(range.published.upperBound), "
                        + "one of which \(name) needs",
                    hint: "Run 'clusterctl service ls' to see the ports of all services.")
            }
            for number in chosen {
                var port = range.port
                port.publishedPort = number
                given.insert(Key(number, transport))
                ports.append(port)
                if range.isLocal { PortAddresses.add(port, on: .loopback, to: &spec.labels) }
            }
        }
        if !ranges.isEmpty { spec.endpointSpec?.ports = ports }
    }

    /// The services of a stack in the order for a deployment. A service that takes a port from another one comes after it, and one
    /// that takes a route comes before it, unless `depends_on` says otherwise.
    static func ordered(_ stack: Stack, _ state: StackState) -> [StackService] {
        let (present, routes) = (state.services(of: stack.name).byName, RouteHandover(in: stack))
        let publishing = stack.services.filter { present[$0.name]?.hasPorts == true }
        var earlier: [String: Set<String>] = [:]
        for service in stack.services {
            let holders = (service.spec.endpointSpec?.ports ?? []).flatMap { port in
                publishing.filter { $0.key != service.key && present[$0.name]?.blocks(port) == true }
            }
            let takers = present[service.name].map(routes.takers) ?? []
            earlier[service.key] = Set(service.dependencies.keys).union((holders + takers).map(\.key))
        }
        var waiting = stack.services[...]
        var placed: Set<String> = []
        var result: [StackService] = []
        while !waiting.isEmpty {
            // In a circle the first one goes on: its dependencies are placed.
            let index = waiting.firstIndex { earlier[$0.key, default: []].isSubset(of: placed) } ?? waiting.startIndex
            let next = index == waiting.startIndex ? waiting.removeFirst() : waiting.remove(at: index)
            placed.insert(next.key)
            result.append(next)
        }
        return result
    }

    /// Has services give up ports ahead of their own change where an earlier service needs them. No order helps if two services swap
    /// ports, or if the one that has the port depends on the other.
    static func addHandovers(to changes: inout [StackChanges.ServiceChange]) {
        for later in changes.indices {
            let holder = changes[later]
            guard var present = holder.existing, present.spec.endpointSpec?.ports?.isEmpty == false else { continue }
            for earlier in 0..<later {
                let wanted = (changes[earlier].spec.endpointSpec?.ports ?? []).filter { !holder.spec.blocks($0) }
                guard wanted.contains(where: present.spec.blocks) else { continue }
                var spec = present.spec
                spec.endpointSpec?.ports?.removeAll { wanted.contains(where: $0.conflicts) }
                changes[earlier].portHandovers.append(
                    .init(service: holder.service, existing: present, spec: spec, differences: []))
                present.spec = spec
            }
        }
    }
}

extension PortConfig {
    /// Whether two services cannot have both ports. They can share one in host mode, on different nodes.
    fileprivate func conflicts(with other: PortConfig) -> Bool {
        (publishedPort ?? 0) != 0 && publishedPort == other.publishedPort
            && (transport ?? .tcp) == (other.transport ?? .tcp) && (publishMode != .host || other.publishMode != .host)
    }
}

extension ServiceSpec {
    /// Whether it asks for a port that keeps other services from publishing this one.
    package func blocks(_ port: PortConfig) -> Bool { (endpointSpec?.ports ?? []).contains(where: port.conflicts) }
}

extension Service {
    fileprivate var hasPorts: Bool { endpoint.ports?.isEmpty == false || spec.endpointSpec?.ports?.isEmpty == false }

    /// Whether it has, or asks for, a port that keeps other services from publishing this one.
    package func blocks(_ port: PortConfig) -> Bool {
        spec.blocks(port) || (endpoint.ports ?? []).contains(where: port.conflicts)
    }
}
