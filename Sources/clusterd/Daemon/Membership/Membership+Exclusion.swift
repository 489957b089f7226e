import Channels
import Dispatcher
import Manager
import Model
import Overlay
import Platform
import Raft

/// A machine that has the identity of a node, and that the cluster does not take for it. It runs no task, and tells the leader so
/// that there is an alert.
extension Membership {
    /// The file that says that this machine is a copy. It has the node's ID, and the address of the original.
    private static func copyMark(in environment: MembershipEnvironment) -> String {
        environment.configuration.dataDirectory + "/copy-of-node"
    }

    private var copyMark: String { Self.copyMark(in: environment) }

    /// Links without the ways of a member, which lead to this machine's own port, or into tunnels.
    private var directLinks: ClusterLinks { ClusterLinks(credentials, loop: environment.loops.cluster) }

    /// The address in the mark of a copy; nil on other machines.
    static func markedOriginal(of identity: NodeIdentity, in environment: MembershipEnvironment) -> String? {
        guard let text = try? Files.readText(copyMark(in: environment), limit: 4_096) else { return nil }
        let (nodeID, address) = text.trimmed.cut(byte: " ")
        return nodeID == identity.nodeID ? String(address ?? "") : nil
    }

    /// What the user of a copy has to know; nil on other machines.
    var adviceToCopy: String? {
        original.map {
            "another machine, at \($0), is running as this node. This one counts as its copy, and starts "
                + "nothing. To make it a separate node, run 'clusterctl leave --force', and join again. "
                + "To replace the other machine, switch that off for good, remove \(copyMark) and restart clusterd"
        }
    }

    /// Marks this machine as a copy if it has lost the node's address, and the node answers there.
    ///
    /// It runs before the tunnels and the cluster port are opened. So it needs no leader, and the copy of a manager casts no vote.
    func lookForOriginal(at formerAddress: String) async {
        guard original == nil, formerAddress != identity.advertiseAddress || environment.whereabouts.problem != nil,
            let channel = try? await directLinks.open(.notice, to: formerAddress, expecting: identity.nodeID)
        else { return }
        channel.close()
        markAsCopy(of: formerAddress)
    }

    private func markAsCopy(of address: String) {
        original = address
        do {
            try Files.replace(copyMark, with: Array("\(identity.nodeID) \(address)\n".utf8), mode: 0o600)
        } catch { log.error("cannot note that this machine is a copy", ["error": "\(error)"]) }
    }

    /// Ends all that this machine does as the node. The mark comes first: the copy must not take over while the original reboots.
    func becomeCopy(of address: String) async {
        guard !isOver else { return }
        markAsCopy(of: address)
        let agent = agent
        await endConnections()
        await forgetRoles()
        await agent?.leave()
        await remainCopy()
    }

    /// Takes up the state of a copy in place of the node's roles.
    func resumeAsCopy() async throws {
        try await AgentRole.leave(identity, environment)
        await remainCopy()
    }

    private func remainCopy() async {
        log.error(adviceToCopy ?? "this machine is a copy of another node, and starts nothing")
        // The tunnels have the key of the original, and would draw its packets here.
        do { try await sites.remove() } catch { log.warning("cannot remove the tunnels", ["error": "\(error)"]) }
        sendExclusionNotices()
    }

    /// Removes the mark of a copy that leaves.
    func forgetCopy() throws { if Files.exists(copyMark) { try Files.unlinkDurably(copyMark) } }

    /// The file with the ID of a node that has heard of its removal.
    nonisolated var removalMark: String { environment.configuration.dataDirectory + "/removed-node" }

    /// Whether the last answer of a manager was that the cluster has removed this node.
    var isMarkedAsRemoved: Bool { (try? Files.readText(removalMark, limit: 4_096)) == identity.nodeID }

    nonisolated func markAsRemoved(_ nodeID: String) {
        do { try Files.replace(removalMark, with: Array(nodeID.utf8), mode: 0o600) } catch {
            log.warning("cannot note that this node was removed", ["error": "\(error)"])
        }
    }

    /// Asks a member again whether the cluster has removed this manager. Another manager may have its address, such as one that was
    /// restored from a backup.
    func checkRemoval(by member: NodeID, at address: String) async {
        guard let known = identity.managers.first(where: { member.incarnation(of: $0.nodeID) != nil }) else { return }
        do {
            try await links.open(.raft, to: address, expecting: known.nodeID).close()
        } catch ChannelError.refused(ManagerRole.removed) { await becomeFormerManager() } catch {}
    }

    /// Acts on the answer of another manager that the cluster has removed this one, as `--force-new-cluster` does. The managers that
    /// were removed together could otherwise elect a leader, and run all services a second time.
    private func becomeFormerManager() async {
        guard !isOver, exclusionNotices == nil else { return }
        log.error("this node was removed from the cluster", ["next": "clusterctl leave --force"])
        manager?.raftLinks.silence()
        sendExclusionNotices()
        await agent?.removeTasksAndNetworks()
    }

    private func sendExclusionNotices() {
        // The original may be the only manager.
        let (others, links) = (identity.managers.map(\.address) + [original].compactMap(\.self), directLinks)
        // Lives as long as the membership, which no scope encloses.
        exclusionNotices = Task { [time] in
            await ControlLoop(to: "tell the leader of this machine", on: time).run {
                for address in others {
                    if (try? await links.announceExclusion(at: address)) != nil { break }
                }
                return ExcludedMachine.noticePeriod
            }
        }
    }
}
