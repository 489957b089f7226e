import Platform

/// What tells this machine from another one with a copy of its disk.
public enum MachineMarks {
    /// One mark for each network card: its hardware address, and the machine's UUID where the firmware has one. Two lists are of the
    /// same machine if they have a mark in common. It blocks.
    public static func current() -> [String] {
        let uuid = (try? Files.readText("/sys/class/dmi/id/product_uuid", limit: 256).trimmed) ?? ""
        // The address of a bridge follows from /etc/machine-id, which a copy has too. A host in a container has a veth for a card.
        let cards = ((try? RouteSession().links()) ?? []).filter {
            $0.kind == nil || $0.kind == "veth" && $0.master == nil
        }
        return cards.compactMap(\.mac).filter { $0.value != 0 }.map { "\(uuid)/\($0)" }.sorted()
    }
}
