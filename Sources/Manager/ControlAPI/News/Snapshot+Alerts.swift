package import Model
import Store

extension Snapshot {
    /// Empty until a receiver or a silence was added.
    package var alertSettings: AlertSettings { self.get(AlertSettings.self, AlertSettings.onlyID) ?? AlertSettings() }

    /// Empty until the first alert has begun.
    package var alertJournal: AlertJournal { self.get(AlertJournal.self, AlertJournal.onlyID) ?? AlertJournal() }
}
