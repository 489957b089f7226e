import Backups
public import ControlAPI
import Monitoring
import Platform
import Releases
import Users

extension Manager {
    /// What the features get from the daemon.
    struct Equipment: Sendable {
        var alertSender = AlertSender()
        var logins = LoginDesk()
        var timeline: Timeline?
        var registries: RegistryQuestions?
        var backupStorage: (any BackupStorage)?
        var drillNodes: (any DrillNodes)?
    }

    /// The routes that the leader answers.
    public static let routes = LeaderRoutes(with: features(in: nil, Equipment()))

    /// The one list of the features. Their checks run in this order.
    static func features(in term: LeaderTerm?, _ equipment: Equipment) -> [any LeaderFeature] {
        let monitoring = MonitoringFeature(term, sender: equipment.alertSender, timeline: equipment.timeline)
        return [
            UserFeature(desk: equipment.logins),
            IdentityFeature(term),
            BackupFeature(
                term, storage: equipment.backupStorage, drillNodes: equipment.drillNodes,
                registries: equipment.registries),
            ReleaseFeature(term, registries: equipment.registries, announce: monitoring.announceNewerImages),
            monitoring,
        ]
    }
}
