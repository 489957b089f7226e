package import Model
import Store

extension Snapshot {
    /// Empty until a receiver or a silence was added.
    package var alertSettings: AlertSettings { self.get(AlertSettings.self, AlertSettings.onlyID) ?? AlertSettings() }

    /// Empty until the first alert has begun.
    package var alertJournal: AlertJournal { self.get(AlertJournal.self, AlertJournal.onlyID) ?? AlertJournal() }
}

extension AlertJournal {
    /// The alerts of these kinds that have begun and not ended.
    package func openAlerts(of kinds: [Alert.Kind]) -> [Alert] {
        entries.filter { entry in entry.endedAt == nil && kinds.contains { $0.rawValue == entry.alert.kind } }.map(
            \.alert)
    }
}

extension Service {
    /// The service as the object of an alert.
    package var alertObject: Alert.Object { Alert.Object("service", id: id, name: name ?? id, stack: spec.stack) }
}
