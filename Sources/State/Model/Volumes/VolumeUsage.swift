/// What `stack rm --volumes` and `volume prune --cluster` need to know of a volume before they remove it.
public struct VolumeUsage: Codable, Sendable, Equatable {
    /// The services that name it or are bound to it, also those without a running task; sorted.
    public var services: [String] = []
    public var isAnonymous = false
    /// Whether it is a former copy with a name such as `data.old-20260102-030405`.
    public var isSetAside = false
    /// For people: why it stays even if no service needs it. Nil if it can go then.
    public var keptBecause: String?

    public init(keptBecause: String? = nil) { self.keptBecause = keptBecause }

    enum CodingKeys: String, CodingKey {
        case services = "Services"
        case isAnonymous = "Anonymous"
        case isSetAside = "SetAside"
        case keptBecause = "KeptBecause"
    }
}
