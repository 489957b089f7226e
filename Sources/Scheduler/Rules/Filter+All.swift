import DockerAPI
import Model
import Platform

extension Filter {
    /// All hard rules. A waiting task names the first one that each node breaks, so those that need a person come first.
    static let all: [Filter] = [
        availability, platform, encryption, ipv6, btrfs, isolation, constraints, with, apart, cpus, memory,
        otherResources, hostPorts, replicasPerNode,
    ]

    private static let availability = Filter(
        basis: .traits, summary: { "\($0.nodes) not available for new tasks" },
        check: { request, node in
            guard let reason = node.traits.unavailability, !(request.task.isBoundToData && node.traits.takesBoundTasks)
            else { return [] }
            return [Objection(reason)]
        })

    private static let platform = Filter(
        basis: .traits, applies: { $0.placement?.platforms != nil }, summary: { "unsupported platform on \($0.nodes)" },
        check: { request, node in
            guard !node.traits.supports(request.task.placement?.platforms) else { return [] }
            let own = node.traits.platform
            let name = "\(own.os ?? "")/\(Architecture.name(of: own.architecture ?? ""))"
            return [Objection("is \(name), which its image, its platform or a member of its group rules out")]
        })

    private static let encryption = Filter(
        basis: .traits, applies: { $0.isEncrypted },
        summary: { "no encryption on \($0.nodes): install wireguard-tools there" },
        check: { _, node in
            let text = "cannot encrypt: install wireguard-tools there, and wireguard-go if its kernel has no WireGuard"
            return node.traits.encrypts ? [] : [Objection(text)]
        })

    private static let ipv6 = Filter(
        basis: .traits, applies: { $0.abilities.contains(.ipv6) }, summary: { "no IPv6 for containers on \($0.nodes)" },
        check: { _, node in
            let text = "has no IPv6 for containers: its kernel has it disabled"
            return node.traits.abilities.contains(.ipv6) ? [] : [Objection(text)]
        })

    private static let btrfs = Filter(
        basis: .traits, applies: { $0.abilities.contains(.btrfs) },
        summary: { "no volumes of the driver martlet on \($0.nodes): install btrfs-progs there" },
        check: { _, node in
            guard !node.traits.abilities.contains(.btrfs) else { return [] }
            return [Objection("cannot keep volumes of the driver martlet: install btrfs-progs there")]
        })

    private static let isolation = Filter(
        basis: .traits, applies: { $0.abilities.contains(.bridgeFiltering) || !$0.isolations.isEmpty },
        summary: { "\($0.causes) on \($0.nodes)" },
        check: { request, node in
            let lack: String? =
                request.task.abilities.contains(.bridgeFiltering) && !node.traits.abilities.contains(.bridgeFiltering)
                ? "no network policies (they need the kernel module br_netfilter)"
                : request.task.isolations.compactMap(node.traits.isolation.lack).first
            guard let lack else { return [] }
            return [Objection("has \(lack)", cause: lack)]
        })

    private static let constraints = Filter(
        basis: .traits, applies: { $0.placement?.constraints != nil },
        summary: { "scheduling constraints not satisfied on \($0.nodes): \($0.causes)" },
        check: { request, node in
            request.constraints.constraints.filter { !$0.isSatisfied(by: node.traits) }.map { constraint in
                let actual = constraint.subject.value(on: node.traits)
                return Objection(constraint.violation(by: actual), cause: constraint.description)
            }
        })

    private static let with = Filter(
        basis: .services, applies: { !$0.companions.with.isEmpty },
        summary: { "no task of \($0.causes) on \($0.nodes)" },
        check: { request, node in
            request.task.companions.with.filter { !node.runs($0) }.map { member in
                Objection("runs no task of \(member.name)", cause: member.name)
            }
        })

    private static let apart = Filter(
        basis: .services, applies: { !$0.companions.apart.isEmpty },
        summary: { "to be apart from \($0.causes) on \($0.nodes)" },
        check: { request, node in
            request.task.companions.apart.filter(node.runs).map { member in
                Objection("runs a task of \(member.name)", cause: member.name)
            }
        })

    private static let cpus = Filter(
        basis: .capacity, applies: { $0.reservation.nanoCPUs > 0 },
        summary: { "insufficient resources (CPUs) on \($0.nodes): \(Amount.cpus(nano: $0.shortage)) short" },
        check: { request, node in
            let free = node.capacity.nanoCPUs - node.reserved.nanoCPUs
            return shortage(of: " CPUs", asked: request.task.reservation.nanoCPUs, free: free, Amount.cpus(nano:))
        })

    private static let memory = Filter(
        basis: .capacity, applies: { $0.reservation.memoryBytes > 0 },
        summary: { "insufficient resources (memory) on \($0.nodes): \(Amount.memory($0.shortage)) short" },
        check: { request, node in
            let free = node.reservableMemory(for: request.task) - node.reserved.memoryBytes
            return shortage(of: " of memory", asked: request.task.reservation.memoryBytes, free: free, Amount.memory)
        })

    private static let otherResources = Filter(
        basis: .capacity, applies: { !$0.reservation.others.isEmpty },
        summary: { "insufficient resources (\($0.causes)) on \($0.nodes): \($0.shortage) short" },
        check: { request, node in
            request.task.reservation.others.sorted { $0.key < $1.key }.flatMap { kind, count -> [Objection] in
                let free = (node.capacity.others[kind] ?? 0) - (node.reserved.others[kind] ?? 0)
                return shortage(of: " \(kind)", cause: kind, asked: count, free: free) { "\($0)" }
            }
        })

    private static let hostPorts = Filter(
        basis: .capacity, applies: { !$0.hostPorts.isEmpty },
        summary: { "host-mode port already in use on \($0.nodes): \($0.causes)" },
        check: { request, node in
            request.task.hostPorts.filter { node.hostPorts[$0] != nil }.map { port in
                let name = "\(port.port)/\(port.transport.rawValue)"
                return Objection("its port \(name) is taken", cause: name)
            }
        })

    private static let replicasPerNode = Filter(
        basis: .services, applies: { $0.placement?.maxReplicas ?? 0 > 0 },
        summary: { _ in "max replicas per node limit exceed" },
        check: { request, node in
            guard let most = request.task.placement?.maxReplicas,
                UInt64(clamping: node.tasksByService[request.task.serviceID] ?? 0) >= most
            else { return [] }
            return [Objection("already runs \(most) tasks of the service, the maximum per node")]
        })

    /// - Parameter free: negative on a node that has more reserved than it has.
    private static func shortage(
        of resource: String, cause: String? = nil, asked: Int64, free: Int64, _ amount: @escaping (Int64) -> String
    ) -> [Objection] {
        let free = max(0, free)
        guard asked > free else { return [] }
        return [
            Objection(
                "\(amount(asked - free))\(resource) short (needs \(amount(asked)), free \(amount(free)))", cause: cause,
                shortage: asked - free)
        ]
    }
}

extension Constraint {
    /// Why a node with this value does not meet it.
    fileprivate func violation(by actual: String) -> String {
        let has = actual.isEmpty ? "\(key) is not set" : "\(key) is '\(actual)'"
        return switch comparison {
        case .equal: "\(has), not '\(value)'"
        case .notEqual: "\(has), which is excluded"
        case .matches: "\(has) and does not match '\(value)'"
        default: "\(has), not \(comparison.rawValue) \(value)"
        }
    }
}
