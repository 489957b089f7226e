public import Platform

/// The receivers, the silences and the limits of the cluster's alerts. There is at most one.
public struct AlertSettings: ClusterObject {
    public static let table = "alert-settings"
    /// The ID of the only one.
    public static let onlyID = "alerts"

    public var id = AlertSettings.onlyID
    public var version = ObjectVersion()
    public var createdAt = Timestamp.zero
    public var updatedAt = Timestamp.zero
    /// Sorted by name.
    public var receivers: [AlertReceiver] = []
    /// Sorted by match. Expired ones stay until the next silence is added.
    public var silences: [AlertSilence] = []
    /// The limits and times that users have set, by name; nil if there are none.
    public var limits: [String: String]?

    public var name: String? { nil }

    public init() {}

    /// The end of the longest silence that covers the alert now; nil if none does.
    public func endOfSilence(of alert: Alert, at now: Timestamp) -> Timestamp? {
        silences.filter { $0.until > now && $0.matches(alert) }.map(\.until).max()
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case version = "Version"
        case createdAt = "CreatedAt"
        case updatedAt = "UpdatedAt"
        case receivers = "Receivers"
        case silences = "Silences"
        case limits = "Limits"
    }
}
