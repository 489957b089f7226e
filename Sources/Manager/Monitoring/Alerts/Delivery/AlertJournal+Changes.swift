import ControlAPI
import Model
import Platform

extension AlertJournal {
    /// The alerts of these kinds that have begun and not ended.
    func openAlerts(of kinds: [Alert.Kind]) -> [Alert] {
        entries.filter { entry in entry.endedAt == nil && kinds.contains { $0.rawValue == entry.alert.kind } }.map(
            \.alert)
    }

    /// Adds an alert that has begun, unless it is open already. A full journal gives up its oldest end that only failing receivers lack.
    mutating func open(_ alert: Alert, limit: Int) {
        if let index = entries.firstIndex(where: { $0.alert.id == alert.id }) {
            if entries[index].endedAt != nil { entries[index].restate(alert) }
            return
        }
        let isStuck = { [failures] (entry: Entry) in
            entry.endedAt != nil && entry.isDelivered.allSatisfy { $0.value || failures[$0.key] != nil }
        }
        if entries.count >= limit, let ended = entries.firstIndex(where: isStuck) { entries.remove(at: ended) }
        if entries.count < limit { entries.append(Entry(alert)) }
    }

    /// Makes the open alerts that are not silenced due for the receivers that do not have them yet.
    mutating func addReceivers(of settings: AlertSettings, at now: Timestamp) {
        for index in entries.indices where entries[index].endedAt == nil {
            let entry = entries[index]
            guard settings.endOfSilence(of: entry.alert, at: now) == nil else { continue }
            for receiver in settings.receivers
            where entry.isDelivered[receiver.name] == nil && receiver.wants(entry.alert) {
                entries[index].isDelivered[receiver.name] = false
            }
        }
    }

    /// Removes the deliveries and the failures of the receivers with these names.
    mutating func forgetReceivers(where isForgotten: (String) -> Bool) {
        failures = failures.filter { !isForgotten($0.key) }
        for index in entries.indices {
            entries[index].isDelivered = entries[index].isDelivered.filter { !isForgotten($0.key) }
        }
    }

    /// Records the result of a delivery. Entries that have changed since the message was made stay due.
    mutating func record(_ message: AlertMessage, failure: String?) {
        let name = message.receiver.name
        // Later errors often differ only in a duration, and each change is a write.
        failures[name] = failure.map { failures[name] ?? $0 }
        guard failure == nil else { return }
        for index in entries.indices where entries[index].isDelivered[name] == false {
            let event = AlertMessage.Event(alert: entries[index].alert, endedAt: entries[index].endedAt)
            if message.events.contains(event) { entries[index].isDelivered[name] = true }
        }
    }
}

extension AlertJournal.Entry {
    /// Changes the state of the alert, which all of its receivers then have to be told.
    mutating func restate(_ alert: Alert, endedAt: Timestamp? = nil) {
        (self.alert, self.endedAt) = (alert, endedAt)
        isDelivered = isDelivered.mapValues { _ in false }
    }
}
