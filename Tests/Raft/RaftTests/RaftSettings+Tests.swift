import Raft

extension RaftSettings {
    /// For groups on real threads whose leader is to lead to the end, and to answer everybody, however busy the machine is.
    static var calm: RaftSettings {
        var settings = patient
        (settings.shortestElectionTimeout, settings.longestElectionTimeout) = (.seconds(120), .seconds(240))
        return settings
    }

    /// For groups in which others come to lead: nobody who waits is told that it took too long.
    static var patient: RaftSettings {
        var settings = RaftSettings()
        (settings.answerTimeout, settings.promotionTimeout) = (.seconds(600), .seconds(600))
        return settings
    }
}
