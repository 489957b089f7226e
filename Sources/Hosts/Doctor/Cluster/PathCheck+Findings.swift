import Model
import Platform

extension PathCheck {
    private enum Limits {
        static let clockWarning: Duration = .seconds(2)
        /// Tokens, schedules and new certificates go wrong visibly.
        static let clockError: Duration = .seconds(60)
        static let namedPeers = 5
    }

    /// Judges what the members have seen. Each finding is about the receiver, and names the senders.
    ///
    /// - Parameter observations: one for each member; nil for those that were not asked or failed.
    func findings(in observations: [Observation?]) -> [Finding] {
        members.indices.flatMap { receiver in
            let senders = members.indices.filter {
                $0 != receiver && observations[$0] != nil && min($0, receiver) < focus
                    && (!expectsTunnels || sharePrivateNetwork($0, receiver, observations))
            }
            let connections = connectionFindings(to: receiver, from: senders, observations)
            return connections + (observations[receiver].map { packetFindings(at: receiver, from: senders, $0) } ?? [])
        } + clockFindings(observations)
    }

    /// Whether both have private addresses in one subnet, or have connected to each other.
    private func sharePrivateNetwork(_ first: Int, _ second: Int, _ observations: [Observation?]) -> Bool {
        guard [first, second].allSatisfy({ members[$0].peer.clusterAddress.isPrivate }) else { return false }
        let pairs = [(first, second), (second, first)]
        return pairs.contains { members[$0].subnet?.contains(members[$1].peer.clusterAddress) == true }
            || pairs.allSatisfy { observations[$0]?.refusals.dropFirst($1).first == .some(nil) }
    }

    private func connectionFindings(to receiver: Int, from senders: [Int], _ observations: [Observation?]) -> [Finding]
    {
        let member = members[receiver]
        let refused = senders.compactMap { sender in
            observations[sender]?.refusals.dropFirst(receiver).first?.map { (sender: sender, reason: $0) }
        }
        guard let reason = refused.first?.reason else { return [] }
        let (port, blocked) = (member.peer.ports.cluster, refused.map(\.sender))
        let advice = opening(port, "tcp", on: member, to: members[blocked[0]])
        return [
            Finding(
                .error, .ports, on: member.name,
                "TCP port \(port) of \(member.peer.clusterAddress) cannot be reached from \(names(blocked)) (\(reason))",
                advice: observations[receiver] == nil
                    ? "Check that its host is up and clusterd runs. \(advice)" : advice)
        ]
    }

    private func packetFindings(at receiver: Int, from senders: [Int], _ seen: Observation) -> [Finding] {
        let (member, ports) = (members[receiver], members[receiver].peer.ports)
        var findings: [Finding] = []
        let needed = [(ports.dataPath, "overlay")] + (needsEncryption ? [(ports.wireGuard, "encrypted")] : [])
        for (port, kind) in needed {
            let arrived = Set(seen.arrivals.filter { $0.port == port }.map(\.sender))
            let blocked = senders.filter { !arrived.contains($0) }
            guard let first = blocked.first else { continue }
            findings.append(
                Finding(
                    .error, .ports, on: member.name,
                    "UDP port \(port) of \(member.peer.dataPathAddress), which \(kind) networks use, receives nothing "
                        + "from \(names(blocked))",
                    advice: opening(port, "udp", on: member, to: members[first])))
        }
        let narrow = seen.arrivals.filter {
            $0.port == ports.dataPath && $0.size < $0.routeMTU && senders.contains($0.sender)
        }
        guard let worst = narrow.min(by: { $0.size < $1.size }) else { return findings }
        let sources = names(narrow.map(\.sender))
        let isMeasured = worst.size > ProbePacket.smallestSize
        return findings + [
            Finding(
                .error, .mtu, on: member.name,
                "packets of \(worst.routeMTU) bytes from \(sources) are lost"
                    + (isMeasured ? ", and those of \(worst.size) bytes arrive" : "")
                    + ". Large requests between containers will hang",
                advice:
                    "Set the MTU of the interfaces of \(sources) to \(isMeasured ? "\(worst.size)" : "less than 1280")"
                    + ", or raise it on the path. Overlay networks follow within 10 seconds.")
        ]
    }

    private func clockFindings(_ observations: [Observation?]) -> [Finding] {
        let offsets = observations.compactMap { $0?.clockOffset }
        // This machine's clock decides between two halves.
        let ordered = (offsets + (offsets.count % 2 == 0 ? [.zero ... .zero] : [])).sorted {
            $0.lowerBound < $1.lowerBound
        }
        let usual = ordered[ordered.count / 2]
        return members.indices.prefix(focus).compactMap { number in
            guard let offset = observations[number]?.clockOffset else { return nil }
            // The delay of the calls never counts as a difference.
            let (ahead, behind) = (offset.lowerBound - usual.upperBound, usual.lowerBound - offset.upperBound)
            let gap = max(ahead, behind)
            guard gap > Limits.clockWarning else { return nil }
            return Finding(
                gap > Limits.clockError ? .error : .warning, .clocks, on: members[number].name,
                "the clock is about \(gap.components.seconds) seconds \(ahead > behind ? "ahead of" : "behind") the others",
                advice: "Run 'timedatectl set-ntp true' on that host, or install chrony.")
        }
    }

    private func opening(_ port: UInt16, _ transport: String, on member: Member, to sender: Member) -> String {
        guard sender.site == member.site, !SiteAddress.contains(sender.peer.dataPathAddress) else {
            return
                "The path leads through WireGuard. Open the site-port of the managers (UDP 4787) to all nodes, and allow "
                + "packets from \(SiteAddress.range) in the firewalls of all hosts."
        }
        let source = transport == "tcp" ? sender.peer.clusterAddress : sender.peer.dataPathAddress
        let general = "Open the port to all nodes, in the host's firewall and in the provider's"
        switch member.firewall {
        case "ufw": return general + ", for example: ufw allow from \(source) to any port \(port) proto \(transport)"
        case "firewalld":
            return general + ", for example: firewall-cmd --permanent --zone=trusted --add-source=\(source)"
        default: return general + "."
        }
    }

    private func names(_ numbers: [Int]) -> String {
        let rest = numbers.count - Limits.namedPeers
        return numbers.prefix(Limits.namedPeers).map { members[$0].name }.joined(separator: ", ")
            + (rest > 0 ? " and \(rest) more" : "")
    }
}
