package import Platform

/// What a rollback with data would do: the answer to `POST /cluster/stacks/NAME/rollback/data/plan`.
package struct DataRollbackSummary: Codable, Sendable {
    /// The release that would be made.
    package var release: ReleaseSpec
    /// The number of the release that the stack returns to.
    package var target: Int
    /// The number of the release before which the data was saved.
    package var undone: Int
    package var savedAt: Timestamp
    /// The volumes and folders that are restored.
    package var places: [String]
    /// A message for each one that is not.
    package var warnings: [String]

    package init(
        _ release: ReleaseSpec, target: Int, undone: Int, savedAt: Timestamp, places: [String], warnings: [String]
    ) {
        self.release = release
        self.target = target
        self.undone = undone
        self.savedAt = savedAt
        self.places = places
        self.warnings = warnings
    }

    enum CodingKeys: String, CodingKey {
        case release = "Release"
        case target = "Target"
        case undone = "Undone"
        case savedAt = "SavedAt"
        case places = "Places"
        case warnings = "Warnings"
    }
}
