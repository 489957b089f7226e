import Channels

/// Connections that a manager serves, by the node at their other end.
struct ServedChannels {
    enum Limits {
        /// Connections of one node.
        static let ofNode = 1_024
        /// Connections of all nodes that ask to join: they have no ID yet.
        static let joins = 256
    }

    private var channels: [String: [ObjectIdentifier: Channel]] = [:]

    var nodeIDs: [String] { channels.keys.sorted() }

    /// False, with nothing changed, where the node has too many.
    mutating func add(_ channel: Channel) -> Bool {
        let (name, limit) = (Self.name(of: channel), channel.purpose == .join ? Limits.joins : Limits.ofNode)
        guard channels[name, default: [:]].count < limit else { return false }
        channels[name, default: [:]][ObjectIdentifier(channel)] = channel
        return true
    }

    mutating func remove(_ channel: Channel) {
        let name = Self.name(of: channel)
        channels[name]?[ObjectIdentifier(channel)] = nil
        if channels[name]?.isEmpty == true { channels[name] = nil }
    }

    func close(where isOver: (Channel) -> Bool) {
        for channel in channels.values.flatMap(\.values) where isOver(channel) { channel.close() }
    }

    func close(ofNode id: String, where isOver: (Channel) -> Bool) {
        for channel in (channels[id] ?? [:]).values where isOver(channel) { channel.close() }
    }

    private static func name(of channel: Channel) -> String {
        channel.purpose == .join ? "" : channel.peer.nodeID
    }
}
