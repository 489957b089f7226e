internal import Model

/// The ingress network lists all nodes. A write that adds addresses leaves out the others, so its size does not grow with the cluster.
extension Row<Network> {
    /// The JSON of `network` with only those node addresses that this row lacks; nil unless it adds some and keeps all others.
    func progress(to network: Network) throws -> [UInt8]? {
        guard let held = object.nodeAddresses, let all = network.nodeAddresses, !held.isEmpty, all.count > held.count,
            network.name == object.name, Self.addresses(in: encoded) != nil
        else { return nil }
        var short = network
        short.nodeAddresses = all.filter { held[$0.key] != $0.value }
        guard short.nodeAddresses?.count == all.count - held.count else { return nil }
        return try ObjectCoding.encode(short)
    }

    /// The row of `progress` with this row's node addresses before its own. The texts are joined and not encoded again, so that managers
    /// of all versions have the same bytes.
    func advanced(by progress: [UInt8], version: UInt64) throws -> Row {
        var network = try ObjectCoding.decode(Network.self, from: progress)
        let former = encoded
        guard network.id == id, network.name == object.name, let held = object.nodeAddresses,
            let added = network.nodeAddresses,
            !held.isEmpty, !added.isEmpty, added.keys.allSatisfy({ held[$0] == nil }),
            let kept = Self.addresses(in: former), let place = Self.addresses(in: progress)?.lowerBound
        else { throw StoreError(.malformed, "a change of network \(id) does not add addresses of nodes") }
        network.nodeAddresses = held.merging(added) { $1 }
        var text = Array(progress[..<place])
        text += former[kept]
        text.append(UInt8(ascii: ","))
        text += progress[place...]
        return Row(network, version: version, encoded: text)
    }

    /// The bytes between the braces of `NodeAddresses`. No label can imitate that member: the values of labels are strings.
    private static func addresses(in text: [UInt8]) -> Range<Int>? {
        let member = [UInt8](#""NodeAddresses":{"#.utf8)
        guard let found = text.indices.first(where: { text[$0...].starts(with: member) }) else { return nil }
        let start = found + member.count
        var end = start
        var isInString = false
        while end < text.count {
            switch text[end] {
            case UInt8(ascii: "\\"): end += 1
            case UInt8(ascii: "\""): isInString.toggle()
            case UInt8(ascii: "}") where !isInString: return start..<end
            default: break
            }
            end += 1
        }
        return nil
    }
}
