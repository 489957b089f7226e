public import Platform

/// What the leader tells a node about the proxy's floating address. It also answers each `FloatingReport`.
public struct FloatingOrder: Codable, Sendable, Equatable {
    /// The time between two reports of a node that holds the address or may get it.
    public static let reportPeriod: Duration = .milliseconds(500)
    /// Such a node looks for another leader after this silence.
    public static let leaderSilence: Duration = .milliseconds(1750)
    /// The leader gives the address to another node after this silence of its holder.
    public static let holderSilence: Duration = .seconds(3)

    /// Nil if the node neither holds the address nor may get it.
    public var address: AddressRange?
    /// The program that moves the address at the provider.
    public var command: String?
    /// Whether the node is to hold the address.
    public var holds: Bool
    /// Grows whenever the address is to move or to be announced again. Each leader counts from 1. An order with 0 only asks for a report.
    public var epoch: UInt64

    public init(address: AddressRange?, command: String? = nil, holds: Bool = false, epoch: UInt64) {
        self.address = address
        self.command = command
        self.holds = holds
        self.epoch = epoch
    }
}

/// What a node tells the leader about the floating address.
public struct FloatingReport: Codable, Sendable, Equatable {
    /// The epoch of the last order that the node has carried out on this connection; 0 for none.
    public var epoch: UInt64
    /// The address that it holds.
    public var held: AddressRange?
    /// Why it cannot hold the address.
    public var problem: String?

    public init(epoch: UInt64, held: AddressRange? = nil, problem: String? = nil) {
        self.epoch = epoch
        self.held = held
        self.problem = problem
    }
}
