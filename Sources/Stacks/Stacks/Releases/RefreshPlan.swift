/// Where the volumes of a staging stack would get their data from: the response to `POST /cluster/stacks/NAME/refresh/plan`.
package struct RefreshPlan: Codable, Sendable {
    /// The source of each volume.
    package let lines: [String]
    /// The volumes that would start empty, and the data that would be left out.
    package let warnings: [String]

    package init(lines: [String], warnings: [String]) {
        self.lines = lines
        self.warnings = warnings
    }

    enum CodingKeys: String, CodingKey {
        case lines = "Lines"
        case warnings = "Warnings"
    }
}
