public import Platform

/// The receivers and the silences of the cluster's alerts. There is at most one.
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
    }
}
