import Platform

extension Label {
    /// All labels, by the headings of the manual's reference.
    package static let topics: KeyValuePairs<String, [Label]> = [
        "Placement": [priority, placeWith, placeApart, rebalance, lostNode],
        "Updates": [canary, updateStrategy, updateKeep, updateCheck, maxErrors, replicatedData, shareVolumes],
        "Groups": [group, initOf, initOrder, initOnce],
        "Routes": [route, routeOptions, namedRoutes, traefik, traefikRedirect, traefikEntryPoints],
        "Checks": [ready, readyOptions, leader, leaderOptions, handover, report, reportOptions],
        "Jobs": [schedule, scheduleTimeZone, scheduleOverlap, scheduleDeadline, jobParameters, jobTimeout],
        "Scaling": [
            scaleMin, scaleMax, scaleCPU, scaleMemory, scaleMetric, scaleMetricTarget, scaleRequests, scaleSchedule,
            scaleTimeZone, scaleCooldown, sleep,
        ],
        "Images": [imageUpdate, imageWindow, imageTimeZone, imageRollback, imageGroup],
        "Backups": [
            backup, backupCommand, backupTimeout, backupPause, backupExclude, backupArchived, backupLoad, backupCheck,
        ],
        "Discovery": [
            discovery, readKeys, writeKeys, readServices, writeServices, maxKeys, maxKeyBytes, maxSessions, maxRequests,
            excludeKeys, catalog,
        ],
        "Security": [allowFrom, allowTo, allowMode, denyStack, userNamespace, runtime, identity],
        "Others": [
            localPorts, portAddresses, spreadPorts, actions, alerts, metricsPort, metricsPath, csiPlugin, csiType,
            stopped, command, commandService,
        ],
        "Records": [
            stack, stackImage, compose, stackNotes, stackOptions, built, stagingBuild, sources, platform, replicas,
            updatedImage, containerName, linked, dependsOn, openPorts, connections, volumeGroup, volumeConstraints,
            copyOf,
            previewHosts, planned, preStart,
        ],
        "Other objects": [
            backupReminder, site, ssh, availabilityAfterReboot, drainStopsAll, versionOf, version, stackFile,
            fileDigest, projectPath, outdated, drill, volumeNotes, volumeOwner, volumeTarget, setAside, unfinishedClone,
            volumeFilled, volumeCompared, volumeRenewal, volumePrevious,
        ],
    ]

    /// The labels of services and of their containers.
    package static let ofServices: [Label] = topics.flatMap(\.value).filter { $0.object == .service }
    private static let byName: [String: Label] = Dictionary(uniqueKeysWithValues: ofServices.map { ($0.name, $0) })
    /// The longest is first.
    private static let families: [Label] = ofServices.filter(\.isFamily).sorted { $0.name.count > $1.name.count }

    /// The declaration of a service's label, or else of its narrowest family. Nil if Martlet does not read it.
    package static func declaration(of key: String) -> Label? {
        byName[key] ?? families.first { key.hasPrefix(bytes: $0.prefix) }
    }

    /// Whether Martlet, or a program that it replaces, may take a setting from a label of this name.
    package static func isReserved(_ key: String) -> Bool {
        key.hasPrefix(bytes: namespace) || declaration(of: key).map { $0.name != compose.name } == true
    }
}
