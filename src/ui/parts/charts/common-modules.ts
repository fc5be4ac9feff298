/** Every kind of chart imports this, so that the bundler makes one chunk of the parts that they share. */
import "../../../domain/activity-kinds.ts";
import "./chart-tip.tsx";
import "./range-picker.tsx";
import "./time-axis.tsx";
