import Platform

/// The variables of a process, each as `NAME=value`.
package enum ProcessEnvironment {
    /// For images that set no `PATH`.
    package static let defaultPath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

    /// Later settings of a name replace earlier ones in their place; a bare name takes the variable away.
    package static func merged(_ given: [String]) -> [String] {
        // There may be thousands: each is looked up, not searched for.
        var places: [[UInt8]: Int] = [:]
        var settings: [String?] = []
        for setting in given {
            let isBare = !setting.contains(byte: "=")
            if let place = places[name(setting)] {
                settings[place] = isBare ? nil : setting
            } else if !isBare {
                places[name(setting)] = settings.count
                settings.append(setting)
            }
        }
        return settings.compactMap(\.self)
    }

    /// As bytes: composed and decomposed letters are two names.
    package static func name(_ setting: String) -> [UInt8] { Array(setting.cut(byte: "=").before.utf8) }
}
