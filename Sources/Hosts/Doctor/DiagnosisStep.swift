package import Platform

/// The calls that a node answers below `/diagnosis/`. The leader passes them on from `/cluster/nodes/ID/diagnosis/`.
package enum DiagnosisStep: String, Sendable {
    /// Answers a `NodeReport`.
    case examine
    /// Answers the daemon's last log lines.
    case log
    /// Takes a `Probe` and begins to receive its packets. Answers the node's time.
    case listen
    /// Takes a `Probe` and sends packets to its peers. Answers why TCP connections failed, by the peer's number.
    case send
    /// Takes a `Probe` and ends it. Answers the `Probe.Arrival`s.
    case collect
    /// Takes a list of `IP:PORT` and connects to each. Answers those that neither accept nor refuse.
    case reach
}

/// One check of the paths between nodes.
package struct Probe: Codable, Sendable, Equatable {
    /// The most nodes that take part. Each sends to each.
    package static let peerLimit = 250

    /// A node that takes part. Its number is its position in `peers`.
    package struct Peer: Codable, Sendable, Equatable {
        package var clusterAddress: IPv4Address
        package var dataPathAddress: IPv4Address
        package var ports: NodeReport.Ports
        /// False for a node that cannot be asked. Others only try its TCP port.
        package var listens = true

        package init(clusterAddress: IPv4Address, dataPathAddress: IPv4Address, ports: NodeReport.Ports) {
            (self.clusterAddress, self.dataPathAddress, self.ports) = (clusterAddress, dataPathAddress, ports)
        }
    }

    /// The largest packet that came from one peer to one UDP port.
    package struct Arrival: Codable, Sendable, Equatable {
        package var sender: Int
        package var port: UInt16
        /// The size of the IP packet.
        package var size: Int
        /// The MTU of the sender's route.
        package var routeMTU: Int
    }

    package var id: UInt64
    package var peers: [Peer]
    /// The number of the node that gets this request.
    package var own: Int
}
